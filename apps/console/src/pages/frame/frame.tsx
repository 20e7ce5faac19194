import { useQuery } from '@tanstack/react-query';
import { Link, Outlet, useLocation, useParams } from '@tanstack/react-router';
import { useEffect, useState } from 'react';
import { useApprovalRedirect } from '../../data/approval-queries.js';
import { authorName, read } from '../../data/center.js';
import { follow } from '../../data/live-connection.js';
import { KeysDialog } from './keys-dialog.js';
import { useKeys } from './use-keys.js';
import { initialsOf } from '../../parts/author.js';
import { useConnection } from '../../parts/connection.js';
import { LoadFailures } from '../../parts/load-failures.js';
import { UnknownOutcomeNotice } from '../../parts/unknown-outcome.js';
import { SearchDialog } from '../../features/search/search-dialog.js';
import { SearchField } from '../../features/search/search-field.js';
import { GroupsProblem } from '../../features/sign-in/groups.js';
import { UnsavedNotice } from '../../features/unsaved/unsaved-notice.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';
import { Brand, productName } from '../../parts/brand.js';
import { EnvSelect } from './env-select.js';
import { Icon } from '../../parts/icons.js';
import { useEnv } from '../../parts/last-env.js';
import { Menu, SectionTabs } from './menu.js';
import { NameDialog } from './name-dialog.js';
import { storeAuditPage, storePages } from '../../features/frame/pages.js';
import { switchTheme } from '../../parts/theme.js';
import { useKeptFocus } from './use-kept-focus.js';
import { UserDialog } from '../../features/frame/user-dialog.js';

type Opened = 'search' | 'keys' | undefined;

/** The frame around the pages of an environment, and around those of the whole store. */
export function Frame() {
  const { say } = useTexts();
  const { env: shown, app, namespace } = useParams({ strict: false });
  const env = useEnv();
  const { data: envs } = useQuery(read.envs());
  const { profile, sso } = useQuery(read.session()).data ?? {};
  const isProduction = envs?.find(({ name }) => name === shown)?.isProduction ?? false;
  const { pathname } = useLocation();
  const storePage = [...storePages, storeAuditPage].find(
    ({ to }) => shown === undefined && pathname.endsWith(to),
  );
  const place = storePage === undefined ? shown?.toUpperCase() : say(storePage.name);
  useEffect(() => (env === undefined ? undefined : follow(env)), [env]);
  useEffect(() => {
    document.documentElement.dataset['production'] = String(isProduction);
    document.title = [namespace, app, place, productName].filter(Boolean).join(' · ');
  }, [isProduction, namespace, app, place]);
  const [opened, setOpened] = useState<Opened>();
  // Everything that can be found is in an environment.
  const search = env === undefined ? undefined : (): void => setOpened('search');
  const help = (): void => setOpened('keys');
  const close = (): void => setOpened(undefined);
  const denial = useKeys(env, app, { search, help });
  useKeptFocus();
  useApprovalRedirect(env);
  return (
    <div className="frame">
      <TopBar env={shown} app={app} namespace={namespace} search={search} />
      <Menu env={env} help={help} />
      <main tabIndex={-1}>
        <UnknownOutcomeNotice />
        <LoadFailures />
        <UnsavedNotice />
        {profile?.groupsProblem === 'overage' && <GroupsProblem profile={profile} contact={sso?.contact} />}
        <SectionTabs env={env} />
        <Outlet />
      </main>
      <div className="denial" aria-live="polite">
        {denial}
      </div>
      {/* Not loaded on demand: text typed before a dialog appears would trigger shortcuts. */}
      {opened === 'search' && env !== undefined && <SearchDialog env={env} showKeys={help} onClose={close} />}
      {opened === 'keys' && <KeysDialog onClose={close} />}
    </div>
  );
}

interface Place {
  readonly env: string | undefined;
  readonly app: string | undefined;
  readonly namespace: string | undefined;
}

function TopBar({ env, app, namespace, search }: Place & { readonly search: (() => void) | undefined }) {
  const { say, switchLanguage } = useTexts();
  const { data: session } = useQuery(read.session());
  const name = session?.user ?? authorName();
  const [isAsking, setIsAsking] = useState(name === '');
  return (
    <header>
      <Brand />
      <EnvSelect env={env} />
      <nav className="crumbs grow cut" aria-label={say('config')}>
        {env !== undefined && app !== undefined && (
          <Link to="/$env/$app" params={{ env, app }}>
            {app}
          </Link>
        )}
        {namespace !== undefined && (
          <>
            <span>/</span>
            {namespace}
          </>
        )}
      </nav>
      <Offline />
      {search !== undefined && <SearchField open={search} />}
      <button type="button" className="button quiet" onClick={switchLanguage}>
        {say('otherLanguage')}
      </button>
      <button type="button" className="button quiet" aria-label={say('theme')} onClick={switchTheme}>
        <Icon shape="theme" />
      </button>
      <button
        type="button"
        className="who"
        aria-label={name || say('whoField')}
        data-letters={initialsOf(name) || '?'}
        onClick={() => setIsAsking(true)}
      />
      {isAsking &&
        (session?.user === undefined ? (
          <NameDialog onClose={() => setIsAsking(false)} />
        ) : (
          <UserDialog session={session} onClose={() => setIsAsking(false)} />
        ))}
    </header>
  );
}

/** Without a connection the page stays visible, with a notice of how old it is. */
function Offline() {
  const { say, language } = useTexts();
  const { isLost, isOutOfService, answeredAt } = useConnection();
  if (!isLost) return null;
  const disconnected =
    answeredAt === 0 ? say('noAnswer') : say('asOf', { time: clock(answeredAt, language) });
  return (
    <span className="chip warn" role="status" title={say('offline')}>
      {isOutOfService ? say('memberOutOfService') : disconnected}
    </span>
  );
}
