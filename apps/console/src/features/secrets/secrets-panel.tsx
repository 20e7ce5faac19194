import './secrets.css';
import { CenterError, type NamespaceName, type RetiredKeys } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { center, queries } from '../../data/center.js';
import { draftEvents, refreshed, releaseEvents, settingsIntervalMs } from '../../data/freshness.js';
import { useWrite } from '../../data/use-write.js';
import { Failure } from '../../parts/failure.js';
import { When } from '../../parts/when.js';
import { type Needs, WriteButton } from '../../parts/write-button.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { MissingAppKeys } from './missing-app-keys.js';
import { RevealedDialog } from './revealed-dialog.js';

interface Named {
  readonly name: NamespaceName;
}

/** The keys of a namespace and its app, and the purge of cleartext releases. */
export function SecretsPanel({ name }: Named) {
  const { say } = useTexts();
  return (
    <section className="panel">
      <h2>{say('secretsTitle')}</h2>
      <div className="body secret-keys">
        <AppKey name={name} />
        <DataKey name={name} />
        <Purge name={name} />
        <p className="dim">{say('secretsBackup')}</p>
      </div>
    </section>
  );
}

interface KeyAction {
  readonly label: string;
  readonly needs: Needs;
  readonly isDisabled?: boolean;
  /** Offers the action only after an error that it resolves. */
  readonly resolves?: (error: Error | null) => boolean;
  /** A string is key material to show. */
  readonly run: () => Promise<string | RetiredKeys | undefined>;
}

function KeyActions({ title, actions }: { readonly title: string; readonly actions: readonly KeyAction[] }) {
  const { say } = useTexts();
  const { mutate, reset, data, error, isPending } = useWrite({
    mutationFn: ({ run }: KeyAction) => run(),
    gcTime: 0,
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  return (
    <>
      <Failure error={error} />
      <div className="row secret-buttons">
        {actions
          .filter(({ resolves }) => resolves?.(error) ?? true)
          .map((action) => (
            <WriteButton
              key={action.label}
              className="button"
              needs={action.needs}
              disabled={isPending || action.isDisabled}
              onClick={() => mutate(action)}
            >
              {action.label}
            </WriteButton>
          ))}
        {typeof data === 'object' && (
          <span role="status">{say('keysRetired', { number: data.retired.length })}</span>
        )}
      </div>
      {typeof data === 'string' && <RevealedDialog title={title} text={data} onClose={reset} />}
    </>
  );
}

function AppKey({ name: { env, app } }: Named) {
  const { say } = useTexts();
  const owner = { env, app };
  const { secrets } = center();
  const { data } = useQuery({
    queryKey: ['config', env, app, '', 'keys'],
    queryFn: () => secrets.appKeys(owner),
    ...refreshed({ events: releaseEvents, intervalMs: settingsIntervalMs }),
  });
  const { keys = [], instances: all = 0 } = data ?? {};
  const scope = { ...owner, namespace: '*' };
  const admin = { role: 'admin', scope } as const;
  const actions: readonly KeyAction[] = [
    {
      label: say('appKeyShow'),
      needs: { role: 'revealer', scope },
      run: async () => (await secrets.revealAppKey(owner)).value,
    },
    {
      label: say('appKeyRotate'),
      needs: admin,
      isDisabled: keys.length === 0,
      run: async () => (await secrets.rotateAppKey(owner)).value,
    },
    {
      label: say('appKeyRetire'),
      needs: admin,
      isDisabled: keys.length < 2,
      run: () => secrets.retireAppKeys(owner),
    },
  ];
  return (
    <div>
      <h3>{say('appKeyTitle')}</h3>
      <p className="dim">{say('appKeyText', owner)}</p>
      {keys.map(({ id, createdAt, instances: has }) => (
        <p key={id}>
          <span className="mono">{id}</span> · <When at={createdAt} /> · {say('appKeyUse', { has, all })}
        </p>
      ))}
      {data !== undefined && <MissingAppKeys owner={owner} listed={data} />}
      <KeyActions title="CONCLAVE_SECRET_KEY" actions={actions} />
    </div>
  );
}

function DataKey({ name }: Named) {
  const { say } = useTexts();
  const { secrets } = center();
  const queryKey = ['config', name.env, name.app, name.namespace, 'keys'];
  const { keys = [], readers = [] } =
    useQuery({
      queryKey,
      queryFn: () => secrets.dataKeys(name),
      ...refreshed({ events: draftEvents, intervalMs: settingsIntervalMs }),
    }).data ?? {};
  if (keys.length === 0) return null;
  const admin = { role: 'admin', scope: name } as const;
  const actions: readonly KeyAction[] = [
    {
      label: say('dataKeyRotate'),
      needs: { ...admin, editsDraft: true },
      run: () => secrets.rotateDataKey(name).then(() => undefined),
    },
    {
      label: say('dataKeyRetire'),
      needs: admin,
      isDisabled: keys.length < 2,
      run: () => secrets.retireDataKeys(name),
    },
    {
      label: say('dataKeyPurge'),
      needs: admin,
      resolves: (error) => error instanceof CenterError && error.field === 'purgeReleases',
      run: () => secrets.retireDataKeys(name, { purgeReleases: true }),
    },
  ];
  return (
    <div>
      <h3>{say('dataKeyTitle')}</h3>
      <p className="dim">{say('dataKeyText')}</p>
      {keys.map(({ id, createdAt }) => (
        <p key={id}>
          <span className="mono">{id}</span> · <When at={createdAt} />
        </p>
      ))}
      {readers.length > 0 && <p>{say('dataKeyReaders', { apps: readers.join(say('listSeparator')) })}</p>}
      <KeyActions title={say('dataKeyTitle')} actions={actions} />
    </div>
  );
}

/** The search reads every retained release, so it runs only on request. */
function Purge({ name }: Named) {
  const { say } = useTexts();
  const {
    mutate,
    data,
    variables: wasDryRun,
    error,
    isPending,
  } = useWrite({
    mutationFn: (dryRun: boolean) => center().secrets.purgeCleartext(name, { dryRun }),
    onSuccess: () => queries.invalidateQueries({ queryKey: ['config'] }),
  });
  const { paths = [], releases = [] } = data ?? {};
  const isFound = wasDryRun === true && releases.length > 0;
  const listed = { paths: pathsText(paths, say), releases: releases.join(say('listSeparator')) };
  return (
    <div>
      <h3>{say('purgeTitle')}</h3>
      <Failure error={error} />
      {data !== undefined && (
        <p role="status">
          {isFound ? say('purgeFound', listed) : say(wasDryRun ? 'purgeNone' : 'purgeDone')}
        </p>
      )}
      <div className="row secret-buttons">
        <WriteButton
          className="button"
          needs={{ role: 'admin', scope: name }}
          disabled={isPending}
          onClick={() => mutate(!isFound)}
        >
          {say(isFound ? 'purgeConfirm' : 'purgeFind')}
        </WriteButton>
      </div>
    </div>
  );
}
