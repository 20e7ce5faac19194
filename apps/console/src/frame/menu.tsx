import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { read } from '../center.js';
import { deniedProps } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { Icon } from './icons.js';
import { usePageDenial } from './page-denial.js';
import { pages, storePages } from './pages.js';

/** The pages of the environment. The pages of the whole store stand at the foot. */
export function Menu({
  env,
  isInApp,
  help,
}: {
  /** Undefined when the store has no environment. */
  readonly env: string | undefined;
  readonly isInApp: boolean;
  readonly help: () => void;
}) {
  const { say } = useTexts();
  return (
    <nav className="side" aria-label={say('pages')}>
      {env === undefined ? (
        <Link to="/" title={say('overview')}>
          <Icon shape="overview" />
          <span>{say('overview')}</span>
        </Link>
      ) : (
        <EnvPages env={env} isInApp={isInApp} />
      )}
      <div className="foot">
        <StorePages />
        <button type="button" className="button quiet help" title={say('keys')} onClick={help}>
          <kbd>?</kbd>
          <span>{say('keys')}</span>
        </button>
      </div>
    </nav>
  );
}

function EnvPages({ env, isInApp }: { readonly env: string; readonly isInApp: boolean }) {
  const { say } = useTexts();
  const { data: namespaces = [] } = useQuery(read.namespaces(env));
  const drafts = namespaces.filter(({ draftSavedAt }) => draftSavedAt !== undefined).length;
  return pages.map(({ name, to }) => (
    <Link
      key={name}
      to={to}
      params={{ env }}
      title={say(name)}
      activeOptions={{ exact: name === 'overview' }}
      {...(name === 'config' && isInApp ? { 'data-status': 'active' } : {})}
    >
      <Icon shape={name} />
      <span>{say(name)}</span>
      {name === 'config' && drafts > 0 && <span className="chip count">{drafts}</span>}
    </Link>
  ));
}

/** The link to the Access page warns while authentication is disabled. */
function StorePages() {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const denialOf = usePageDenial();
  return storePages.map(({ name, to }) => {
    const denial = denialOf(name);
    if (denial !== undefined) {
      return (
        <a key={name} role="link" aria-label={say(name)} {...deniedProps(denial)}>
          <Icon shape={name} />
          <span>{say(name)}</span>
        </a>
      );
    }
    const isOpen = name === 'access' && session?.needsLogin === false;
    return (
      <Link key={name} to={to} title={say(isOpen ? 'storeIsOpen' : name)}>
        <Icon shape={name} />
        <span>{say(name)}</span>
        {isOpen && <span className="chip count">{say('open')}</span>}
      </Link>
    );
  });
}
