import { type NamespaceName, type Progress } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { read } from '../center.js';
import { useReaders } from '../instances/instance-queries.js';
import { outcomeTones } from '../instances/outcome-note.js';
import { ReadersFailure } from '../instances/readers-failure.js';
import { StartupReadNote } from '../instances/restart-note.js';
import { aboutReleases, StatusErrors } from '../overview/status-errors.js';
import { Author } from '../parts/author.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { ProgressBar } from '../parts/progress-bar.js';
import { When } from '../parts/when.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { Instances, runningOf } from './released-instances.js';
import { ReleasedWith } from './released-with.js';
import { useRollback } from './rollback-dialog.js';
import { RotationPanel } from './rotation-panel.js';
import { VerdictPanel } from './verdict-panel.js';

/** Shows a new release while the instances apply it. */
export function ReleasedPage() {
  const { say } = useTexts();
  const { env = '', app = '', namespace = '' } = useParams({ strict: false });
  const name: NamespaceName = { env, app, namespace };
  const state = useQuery(read.namespace(name));
  const progress = useQuery(read.progress(env, app));
  const readers = useReaders(env, [name]);
  const running = progress.data?.find((each) => each.namespace === namespace);
  const current = state.data?.current;
  const { data: detail } = useQuery({
    ...read.release(name, current?.release ?? ''),
    enabled: current !== undefined && current !== null && state.data?.isReadOnly !== true,
  });
  // Next to a failed verdict, the button would suggest a remedy and restore the failed release.
  const isAutomatic = useQuery(read.verdict(name)).data?.rollback !== undefined;
  const changed = (detail?.changes ?? []).map(({ path }) => path);
  const back = useRollback(
    { ...name, seenRelease: current?.release ?? '0' },
    { name: `${app}/${namespace}`, isImmediate: true },
  );
  if (state.isPending) return <Skeleton />;
  if (state.data === undefined) {
    return <Failure error={state.error} retry={() => void state.refetch()} />;
  }
  if (current === undefined || current === null) return <div className="empty">{say('noHistory')}</div>;
  const takers = runningOf(readers.groups, name);
  // The progress also counts the instances of other teams, which the list leaves out.
  const counted =
    running === undefined ? 0 : running.applied + running.pending + running.rejected + (running.unknown ?? 0);
  const isUnused = readers.isKnown && progress.isSuccess && takers.length + counted === 0;
  const failure = progress.isError
    ? { error: progress.error, retry: () => void progress.refetch() }
    : readers;
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('releasedTitle', { number: current.release, name: namespace })}</h1>
          <p>
            <Author by={current.releasedBy} /> · <When at={current.releasedAt} />
            {current.comment !== '' && ` · ${current.comment}`}
          </p>
        </div>
        <WriteButton
          className="button"
          needs={{ role: 'releaser', scope: name }}
          disabled={back.isPending || isAutomatic || current.release === '1'}
          onClick={back.start}
        >
          {say('rollBack')}
        </WriteButton>
      </div>
      <Failure error={back.error} />
      {back.dialog}
      <VerdictPanel name={name} failing={running?.rejected} />
      <StatusErrors env={env} concerns={aboutReleases(app, counted === 0 ? undefined : namespace)} />
      <ReleasedWith name={name} />
      <ReadersFailure {...failure} />
      {isUnused && <div className="panel empty">{say('waitingForInstances')}</div>}
      {running !== undefined && takers.length + counted > 0 && <HowFar progress={running} />}
      {running !== undefined && <RotationPanel env={env} progress={running} />}
      {takers.length > 0 && (
        <Instances
          name={name}
          running={takers}
          omitted={readers.groups.reduce((rest, { count }) => rest - count, readers.total)}
          changed={[...changed, ...(running?.overridden?.paths ?? [])]}
        />
      )}
    </>
  );
}

function HowFar({ progress }: { readonly progress: Progress }) {
  const { say } = useTexts();
  const { applied, pending, rejected, unknown, restartNeeded, changedSinceStartup, overridden } = progress;
  const { failed = 0, notExercised, unconfirmed = 0 } = progress;
  const untested = notExercised?.instances ?? 0;
  const outcomes = [
    ['failed', failed],
    ['working', applied - untested - unconfirmed],
    ['not-exercised', untested],
    ['unconfirmed', unconfirmed],
  ] as const;
  return (
    <div className="panel" style={{ marginBottom: 16 }} role="status">
      <div className="body">
        <div className="row" style={{ marginBottom: 8, flexWrap: 'wrap' }}>
          <strong style={{ flex: 'auto', fontSize: 20, lineHeight: '28px' }}>
            {say('appliedOf', { applied, all: applied + pending + rejected })}
          </strong>
          {rejected > failed && (
            <span className="chip bad">
              {rejected - failed} {say('refused')}
            </span>
          )}
          {outcomes
            .filter(([, count]) => count > 0)
            .map(([state, count]) => (
              <span key={state} className={`chip ${outcomeTones[state]}`}>
                {count} {say(`outcome_${state}`)}
              </span>
            ))}
          {restartNeeded !== undefined && (
            <span className="chip warn">{say('restartOn', { count: restartNeeded.instances })}</span>
          )}
          {changedSinceStartup !== undefined && (
            <span className="chip warn">
              {say('startupReadOn', { count: changedSinceStartup.instances })}
            </span>
          )}
          {overridden !== undefined && (
            <span className="chip warn" title={overridden.paths.join(say('listSeparator'))}>
              {say('explainOverridden', { count: overridden.instances })}
            </span>
          )}
          {pending > 0 && (
            <span className="chip">
              {pending} {say('pending')}
            </span>
          )}
          {unknown !== undefined && (
            <span className="chip">{say('unknownInstances', { count: unknown })}</span>
          )}
        </div>
        <ProgressBar progress={progress} isLarge />
        <StartupReadNote paths={changedSinceStartup?.paths} />
      </div>
    </div>
  );
}
