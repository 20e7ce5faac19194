import { changeCount, type NamespaceState, type NamespaceSummary, releaseCounts } from '@conclave/center-api';
import { plainPath } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { Link, useParams, useSearch } from '@tanstack/react-router';
import { lazy, type ReactElement, Suspense, useState } from 'react';
import { useIsProtected } from '../../data/approval-queries.js';
import { RequestedDrafts } from '../../features/approval/draft-requests.js';
import { read } from '../../data/center.js';
import { CleartextNotice } from '../../features/declared/key-warnings.js';
import { MaskedText } from '../../features/declared/masked-text.js';
import { AppTabs, useIsViewer } from './app-tabs.js';
import { aboutReleases, StatusErrors } from '../../features/overview/status-errors.js';
import { AppSettings } from '../../features/lifecycle/app-settings.js';
import { Author } from '../../parts/author.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { When } from '../../parts/when.js';
import { WriteButton } from '../../parts/write-button.js';
import { releasePage } from '../../features/release/release-page-link.js';
import { progressText, readerCount } from '../../parts/progress-bar.js';
import { useReleaseProgress } from '../../features/release/use-release-progress.js';
import { Overrides } from '../../features/restore/overrides.js';
import { type NamespaceView, namespaceViews } from './namespace-views.js';
import { AbortedNote, RolloutNotes } from '../../features/rollout/rollout-links.js';
import { NamespaceLinks } from '../../features/sharing/private-links.js';
import { useTexts } from '../../texts/texts.js';
import { TrialNotes, useTrials } from '../../features/trial/trial-notes.js';
import { SaveStatus } from '../../features/unsaved/save-status.js';
import { UnsavedCopy } from '../../features/unsaved/unsaved-copy.js';
import { useDraftEditor } from '../../features/unsaved/use-draft-editor.js';
import { NewNamespace } from '../../features/config/new-names.js';
import { ValueTable } from '../../features/config/value-table.js';

const TextView = lazy(() => import('../../features/config/text-view.js'));
const HistoryView = lazy(() => import('../../features/history/history-view.js'));
const CompareView = lazy(() => import('../../features/compare/compare-view.js'));
const SettingsView = lazy(() => import('../../features/settings/settings-view.js'));

/** Other teams can view only the released values of a public namespace. */
const publicViews: readonly NamespaceView[] = ['table', 'text'];

/** A namespace has its own title and main action, so it shows the app's tabs without the app's title. */
export function NamespacePage(): ReactElement {
  const { env = '', app = '' } = useParams({ strict: false });
  return (
    <>
      <AppTabs env={env} app={app} />
      <StatusErrors env={env} concerns={aboutReleases(app)} />
      <ConfigTab />
    </>
  );
}

/** The app's namespaces, next to the selected one or the app's settings. */
export function ConfigTab(): ReactElement {
  const { env = '', app = '', namespace } = useParams({ strict: false });
  const { data: namespaces = [] } = useQuery(read.namespaces(env, app));
  const isOtherTeam = !useIsViewer({ env, app }) && namespaces.length > 0;
  return (
    <div className={namespace === undefined ? 'settings' : 'beside'}>
      <NamespaceList env={env} app={app} namespaces={namespaces} isWide={namespace === undefined} />
      {namespace === undefined ? (
        !isOtherTeam && <AppSettings key={app} env={env} app={app} />
      ) : (
        <Namespace key={`${env}/${app}/${namespace}`} env={env} app={app} namespace={namespace} />
      )}
    </div>
  );
}

function NamespaceList({
  env,
  app,
  namespaces,
  isWide,
}: {
  readonly env: string;
  readonly app: string;
  readonly namespaces: readonly NamespaceSummary[];
  readonly isWide: boolean;
}) {
  const { say } = useTexts();
  const [isMaking, setIsMaking] = useState(false);
  return (
    <nav className={isWide ? 'panel list' : 'namespaces'} aria-label={say('namespaces')}>
      {isWide && <h2>{say('namespaces')}</h2>}
      {namespaces.map(({ namespace, draftChanges, description, release }) => (
        <Link key={namespace} to="/$env/$app/$namespace" params={{ env, app, namespace }}>
          <span className="grow cut">
            {namespace} {isWide && <span className="dim">{description}</span>}
          </span>
          {draftChanges > 0 && <span className="chip">{draftChanges}</span>}
          {isWide && (
            <span className="small dim">
              {release === undefined ? say('neverReleased') : say('release', { number: release })}
            </span>
          )}
        </Link>
      ))}
      <div>
        <WriteButton
          className="button quiet"
          needs={{ role: 'admin', scope: { env: '*', app, namespace: '*' } }}
          onClick={() => setIsMaking(true)}
        >
          + {say('newNamespace')}
        </WriteButton>
        {isMaking && <NewNamespace env={env} app={app} onClose={() => setIsMaking(false)} />}
      </div>
    </nav>
  );
}

interface Name {
  readonly env: string;
  readonly app: string;
  readonly namespace: string;
}

function Namespace(name: Name) {
  const { data, error, refetch } = useQuery(read.namespace(name));
  if (data !== undefined) return <LoadedNamespace name={name} state={data} />;
  if (error === null) return <Skeleton />;
  return (
    <div className="grow">
      <Failure error={error} retry={() => void refetch()} />
      <UnsavedCopy name={name} />
    </div>
  );
}

function LoadedNamespace({ name, state }: { readonly name: Name; readonly state: NamespaceState }) {
  const { say } = useTexts();
  const { view: requested = 'table' } = useSearch({ strict: false });
  const trials = useTrials(name.env, name.app, [name.namespace]);
  const editor = useDraftEditor(state);
  const isReadOnly = state.isReadOnly === true;
  const views = isReadOnly ? publicViews : namespaceViews;
  const view = views.includes(requested) ? requested : 'table';
  const { conflicts = [], aborted } = state.draft ?? {};
  return (
    <div className="grow">
      <Heading {...name} state={state} />
      <RolloutNotes env={name.env} app={name.app} namespaces={[name.namespace]} />
      {aborted !== undefined && <AbortedNote env={name.env} aborted={aborted} />}
      <TrialNotes trials={trials} states={[state]} />
      <RequestedDrafts names={[name]}>
        {!isReadOnly && <Overrides {...name} />}
        <Views {...name} views={views} view={view} />
        {isReadOnly && <div className="notice">{say('publicReadOnly', { app: name.app })}</div>}
        {view === 'settings' && <NamespaceLinks {...name} />}
        {conflicts.length > 0 && view !== 'table' && view !== 'text' && (
          <div className="notice" role="status">
            <strong>{say('conflictTitle')}</strong>
            {say('sentenceGap')}
            {say('conflictText', {
              paths: conflicts
                .map(({ path }) => plainPath(path) || say('competingWhole'))
                .join(say('listSeparator')),
            })}
          </div>
        )}
        {state.draft?.problem !== undefined && (
          <div className="notice bad" role="status">
            <strong>{say('invalidDraft')}</strong> {state.draft.problem}
          </div>
        )}
        <CleartextNotice state={state} />
        <Suspense fallback={<Skeleton />}>
          {view === 'table' && <ValueTable editor={editor} state={state} />}
          {view === 'text' && (
            <MaskedText state={state}>
              <TextView editor={editor} state={state} />
            </MaskedText>
          )}
          {view === 'history' && <HistoryView name={name} />}
          {view === 'compare' && <CompareView name={name} state={state} />}
          {view === 'settings' && <SettingsView name={name} state={state} />}
        </Suspense>
      </RequestedDrafts>
    </div>
  );
}

function Heading({ env, app, namespace, state }: Name & { readonly state: NamespaceState }) {
  const { say } = useTexts();
  const { current, format } = state;
  const running = useReleaseProgress({ env, app, namespace });
  const changes = changeCount(state);
  const isProtected = useIsProtected(env);
  return (
    <div className="title">
      <div className="grow">
        <h1>{namespace}</h1>
        <p className="row">
          <span>
            {format.toUpperCase()} ·{' '}
            {current === null ? (
              say('neverReleased')
            ) : (
              <>
                {say('release', { number: current.release })} · <Author by={current.releasedBy} /> ·{' '}
                <When at={current.releasedAt} />
              </>
            )}
          </span>
          {running !== undefined && running.release === current?.release && readerCount(running) > 0 && (
            <Link
              {...releasePage(env, running)}
              className={`chip ${releaseCounts(running).rejected > 0 ? 'bad' : running.pending === 0 && running.restartNeeded ? 'warn' : ''}`}
            >
              {progressText(running, say)}
            </Link>
          )}
          <SaveStatus name={state} />
        </p>
      </div>
      {state.isReadOnly === true ? null : changes > 0 ? (
        <Link to="/$env/$app/-/release" params={{ env, app }} className="button primary">
          {say(isProtected ? 'approvalReviewChanges' : 'releaseChanges', { count: changes })}
        </Link>
      ) : (
        <button type="button" className="button" disabled>
          {say('nothingToRelease')}
        </button>
      )}
    </div>
  );
}

/** The current view is marked here, because the router would also compare the filter in the address. */
function Views({
  env,
  app,
  namespace,
  views,
  view,
}: Name & { readonly views: readonly NamespaceView[]; readonly view: NamespaceView }) {
  const { say } = useTexts();
  return (
    <nav className="tabs" aria-label={namespace}>
      {views.map((each) => (
        <Link
          key={each}
          to="/$env/$app/$namespace"
          params={{ env, app, namespace }}
          search={each === 'table' ? {} : { view: each }}
          activeOptions={{ exact: true, includeSearch: true, explicitUndefined: true }}
          data-chosen={each === view}
        >
          {say(each)}
        </Link>
      ))}
    </nav>
  );
}
