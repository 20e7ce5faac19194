import { type NamespaceSummary, type StatusIssue } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useNavigate, useParams, useSearch } from '@tanstack/react-router';
import { center, read } from '../../data/center.js';
import { toneOfIssues, useStatus } from '../../data/status-queries.js';
import { useWrite } from '../../data/use-write.js';
import { download } from '../../parts/download.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useUrlText } from '../../parts/use-url-text.js';
import { useDenials, WriteButton } from '../../parts/write-button.js';
import { useCutList } from '../../parts/cut-list.js';
import { type Say, useTexts } from '../../texts/texts.js';
import { type CatalogueSearch, catalogueSearch } from './catalogue-search.js';
import { ImportArchive } from './import-archive.js';
import { NewApp } from '../../features/config/new-names.js';

/** The maximum number of lines. The filter finds the others. */
const shownMax = 300;

/** Lists the namespaces of all apps. */
export function CataloguePage() {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const { filter = '', open: opened } = catalogueSearch(useSearch({ strict: false }));
  const navigate = useNavigate();
  const go = (search: CatalogueSearch): void => void navigate({ to: '.', search, replace: true });
  const setOpened = (open: CatalogueSearch['open']): void => go(catalogueSearch({ filter, open }));
  const field = useUrlText(filter, (text) => go(catalogueSearch({ filter: text, open: opened })));
  const exporting = useWrite({ mutationFn: () => downloadArchive(env) });
  const namespaces = useQuery(read.namespaces(env));
  const apps = useQuery(read.apps());
  const byApp = new Map<string, NamespaceSummary[]>(apps.data?.map(({ name }) => [name, []]));
  for (const each of namespaces.data ?? []) {
    if (each.isReadOnly === true && !byApp.has(each.app)) byApp.set(each.app, []);
    if (`${each.app}/${each.namespace}`.includes(filter)) byApp.get(each.app)?.push(each);
  }
  const shown = [...byApp].filter(([app, found]) => found.length > 0 || app.includes(filter));
  return (
    <>
      <div className="title">
        <h1 className="grow">{say('apps')}</h1>
        <input
          className="field"
          type="search"
          aria-label={say('filterApps')}
          placeholder={say('filterApps')}
          {...field}
        />
        <Link to="/-/deleted" className="button quiet">
          {say('deletedItems')}
        </Link>
        <WriteButton className="button quiet" onClick={() => setOpened('import')}>
          {say('import')}
        </WriteButton>
        <button
          type="button"
          className="button quiet"
          disabled={exporting.isPending}
          onClick={() => exporting.mutate()}
        >
          {say('export')}
        </button>
        <WriteButton
          needs={{ role: 'admin', scope: { env: '*', namespace: '*' } }}
          className="button"
          onClick={() => setOpened('new')}
        >
          {say('newApp')}
        </WriteButton>
      </div>
      {opened === 'import' && <ImportArchive env={env} onClose={() => setOpened(undefined)} />}
      <Failure error={exporting.error} />
      <Failure error={namespaces.error} retry={() => void namespaces.refetch()} />
      {(namespaces.isPending || apps.isPending) && <Skeleton />}
      {namespaces.isSuccess && apps.data !== undefined && (
        <Apps env={env} apps={shown} isFiltered={filter !== ''} />
      )}
      {opened === 'new' && <NewApp env={env} onClose={() => setOpened(undefined)} />}
    </>
  );
}

function Apps({
  env,
  apps,
  isFiltered,
}: {
  readonly env: string;
  readonly apps: readonly (readonly [app: string, namespaces: readonly NamespaceSummary[]])[];
  readonly isFiltered: boolean;
}) {
  const { say } = useTexts();
  const { data, isError } = useStatus();
  const denialOf = useDenials();
  // Another team's app is listed for its public namespaces, and has no status.
  const issuesOf = (app: string): readonly StatusIssue[] | undefined =>
    isError || denialOf({ role: 'viewer', scope: { env, app } }) !== undefined
      ? undefined
      : data?.envs.find((each) => each.env === env)?.issues.filter((issue) => issue.app === app);
  const { shown, more } = useCutList(apps, shownMax);
  if (apps.length === 0) {
    return <div className="sheet empty">{say(isFiltered ? 'noSuchApp' : 'noApps')}</div>;
  }
  return (
    <>
      <div className="cards">
        {shown.map(([app, namespaces]) => (
          <AppCard key={app} env={env} app={app} namespaces={namespaces} issues={issuesOf(app)} />
        ))}
      </div>
      {more && <div className="empty">{more}</div>}
    </>
  );
}

function AppCard({
  env,
  app,
  namespaces,
  issues,
}: {
  readonly env: string;
  readonly app: string;
  readonly namespaces: readonly NamespaceSummary[];
  readonly issues: readonly StatusIssue[] | undefined;
}) {
  const { say } = useTexts();
  return (
    <div className="panel">
      <h2 className="row">
        <Link className="grow cut" to="/$env/$app" params={{ env, app }}>
          {app}
        </Link>
        {issues && (
          <span className={`chip ${toneOfIssues(issues)}`}>
            {issues.length === 0 ? say('statusNoIssues') : healthText(issues, say)}
          </span>
        )}
      </h2>
      <div className="list">
        {namespaces.map(({ namespace, release, draftChanges }) => (
          <Link key={namespace} to="/$env/$app/$namespace" params={{ env, app, namespace }} data-line>
            <span className="grow cut">{namespace}</span>
            {draftChanges > 0 && <span className="chip warn">{draftChanges}</span>}
            <span className="small faint">
              {release === undefined ? say('neverReleased') : say('release', { number: release })}
            </span>
          </Link>
        ))}
      </div>
    </div>
  );
}

/** Names the state of the instances if that is the most urgent issue. */
function healthText(issues: readonly StatusIssue[], say: Say): string {
  const [first] = issues;
  return first?.kind === 'instances'
    ? say(`fleet_${first.state}`, { number: first.count })
    : say('statusIssues', { count: issues.length });
}

/** Downloads the current releases as a zip archive that can be imported. */
async function downloadArchive(env: string): Promise<void> {
  const { exportFiles, readExport, writeArchive } = await import('@conclave/center-api/archive');
  const bytes = writeArchive(exportFiles(await readExport(center(), { env })));
  download(`conclave-${env}.zip`, new Blob([new Uint8Array(bytes)], { type: 'application/zip' }));
}
