import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { useApprovalsToWatch } from '../../data/approval-queries.js';
import { read } from '../../data/center.js';
import { NameCount } from '../../features/coordination/name-count.js';
import { useDenial } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { Icon } from '../../parts/icons.js';
import { usePageDenial } from '../../features/frame/page-denial.js';
import {
  type Page,
  pages,
  type Section,
  sections,
  storeAuditPage,
  storePages,
} from '../../features/frame/pages.js';
import { useRoutePath } from './route-path.js';

interface Props {
  /** Undefined when the store has no environment. */
  readonly env: string | undefined;
}

/** One entry for each section in which the user can use a page. */
export function Menu({ env, help }: Props & { readonly help: () => void }): ReactElement {
  const { say } = useTexts();
  const usable = useUsablePages(env);
  const active = sectionOf(useRoutePath());
  const { count } = useApprovalsToWatch(env);
  const isOpen = useQuery(read.session()).data?.needsLogin === false;
  // An entry with a badge opens the page that the badge is about.
  const badges: Partial<Record<Page['name'], string | number>> = {
    ...(count > 0 && { releases: count }),
    ...(isOpen && { access: say('open') }),
  };
  return (
    <nav className="side" aria-label={say('pages')}>
      {env === undefined && (
        <Link to="/" title={say('overview')}>
          <Icon shape="overview" />
          <span>{say('overview')}</span>
        </Link>
      )}
      {sections.map((section) => {
        const own = usable.filter((each) => each.section === section);
        const page = own.find(({ name }) => name in badges) ?? own[0];
        if (page === undefined) return null;
        return (
          <Link
            key={section}
            to={page.to}
            params={{ env: env ?? '' }}
            search={section === 'coordination' ? { first: true } : {}}
            title={say(isOpen && page.name === 'access' ? 'storeIsOpen' : section)}
            activeOptions={{ exact: true }}
            {...(section === active && { 'data-status': 'active', 'aria-current': true })}
          >
            <Icon shape={section} />
            <span>{say(section)}</span>
            {page.name in badges && <span className="chip warn count">{badges[page.name]}</span>}
          </Link>
        );
      })}
      <div className="foot">
        <button type="button" className="button quiet help" title={say('keys')} onClick={help}>
          <kbd>?</kbd>
          <span>{say('keys')}</span>
        </button>
      </div>
    </nav>
  );
}

/** Links to the other pages of the current page's section. */
export function SectionTabs({ env }: Props): ReactElement | null {
  const { say } = useTexts();
  const path = useRoutePath();
  const usable = useUsablePages(env);
  const current = usable.find(({ to }) => to === path);
  const tabs = usable.filter(({ section }) => section === current?.section);
  if (current === undefined || tabs.length < 2) return null;
  return (
    <nav className="tabs page-tabs" aria-label={say(current.section)}>
      {tabs.map(({ name, to }) => (
        <Link key={name} to={to} params={{ env: env ?? '' }} data-chosen={to === path}>
          {say(name)}
          {current.section === 'coordination' && <NameCount page={name} />}
        </Link>
      ))}
    </nav>
  );
}

function useUsablePages(env: string | undefined): readonly Page[] {
  const denialOf = usePageDenial();
  const isEnvAdmin = useDenial({ role: 'admin', scope: { app: '*', namespace: '*' } }) === undefined;
  return [...(env === undefined ? [storeAuditPage] : pages), ...storePages].filter(({ name }) =>
    name === 'environments' ? isEnvAdmin : denialOf(name) === undefined,
  );
}

function sectionOf(path: string): Section {
  if (/\/-\/(approvals|rollouts)\//.test(path)) return 'releases';
  return [...pages, ...storePages, storeAuditPage].find(({ to }) => path === to)?.section ?? 'apps';
}
