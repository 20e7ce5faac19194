import {
  type Instance,
  type InstanceNamespace,
  type NamespaceName,
  outcomeOfRelease,
  type Progress,
  stateOfRelease,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link, useParams } from '@tanstack/react-router';
import { read } from '../center.js';
import { Causes } from '../instances/instance-panel.js';
import { InstanceStatus } from '../instances/instance-status.js';
import { byName, keyOf, stateOf } from '../instances/instances-search.js';
import { OutcomeNote, outcomeTones } from '../instances/outcome-note.js';
import { displayOf } from '../instances/release-state.js';
import { RestartNote, StartupReadNote } from '../instances/restart-note.js';
import { isSame, overriddenOf, takenBy } from '../instances/taking.js';
import { aboutReleases, StatusErrors } from '../overview/status-errors.js';
import { Author } from '../parts/author.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { ProgressBar } from '../parts/progress-bar.js';
import { When } from '../parts/when.js';
import { WriteButton } from '../parts/write-button.js';
import { selectionLabel } from '../parts/selection-label.js';
import { useTexts } from '../texts/texts.js';
import { ReleasedWith } from './released-with.js';
import { useRollback } from './rollback-dialog.js';
import { RotationPanel } from './rotation-panel.js';

const shownMax = 200;

interface Running {
  readonly instance: Instance;
  /** The namespace that the instance has requested: this one, or one that extends it. */
  readonly runs: InstanceNamespace;
  readonly state: ReturnType<typeof stateOfRelease>;
  readonly outcome: ReturnType<typeof outcomeOfRelease>;
}

/** Shows a new release while the instances apply it. */
export function ReleasedPage() {
  const { say } = useTexts();
  const { env = '', app = '', namespace = '' } = useParams({ strict: false });
  const name: NamespaceName = { env, app, namespace };
  const state = useQuery(read.namespace(name));
  const { data: progress = [] } = useQuery(read.progress(env, app));
  const { data: instances = [] } = useQuery(read.instances(env));
  const running = progress.find((each) => each.namespace === namespace);
  const current = state.data?.current;
  const { data: detail } = useQuery({
    ...read.release(name, current?.release ?? ''),
    enabled: current !== undefined && current !== null && state.data?.isReadOnly !== true,
  });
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
  const takers = runningOf(instances, name);
  // The progress also counts the instances of other teams, which the list leaves out.
  const counted =
    running === undefined ? 0 : running.applied + running.pending + running.rejected + (running.unknown ?? 0);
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
          disabled={back.isPending || current.release === '1'}
          onClick={back.start}
        >
          {say('rollBack')}
        </WriteButton>
      </div>
      <Failure error={back.error} />
      {back.dialog}
      <StatusErrors env={env} concerns={aboutReleases(app, counted === 0 ? undefined : namespace)} />
      <ReleasedWith name={name} />
      {takers.length + counted === 0 && <div className="panel empty">{say('waitingForInstances')}</div>}
      {running !== undefined && takers.length + counted > 0 && <HowFar progress={running} />}
      {running !== undefined && <RotationPanel env={env} progress={running} />}
      {takers.length > 0 && (
        <Instances
          name={name}
          running={takers}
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

const order = ['rejected', 'failed', 'pending', 'in-progress', 'missing', 'unknown'];

function rankOf({ state, outcome }: Running): number {
  const rank = order.indexOf(state === 'applied' ? (outcome?.state ?? state) : state);
  return rank === -1 ? order.length : rank;
}

/**
 * The instances that use a namespace, directly or because another one extends it. Those that need attention
 * come first.
 */
function runningOf(instances: readonly Instance[], name: NamespaceName): readonly Running[] {
  return instances
    .flatMap((instance) => takenBy(instance, name).map((runs) => ({ instance, runs })))
    .map((running) => ({
      ...running,
      state: stateOfRelease(running.runs, name),
      outcome: outcomeOfRelease(running.runs, name),
    }))
    .sort((a, b) => rankOf(a) - rankOf(b) || byName(a.instance, b.instance));
}

function Instances({
  name,
  running,
  changed,
}: {
  readonly name: NamespaceName;
  readonly running: readonly Running[];
  /** The paths whose local overrides are shown. */
  readonly changed: readonly string[];
}) {
  const { say } = useTexts();
  return (
    <div className="sheet stacked">
      <table>
        <thead>
          <tr>
            <th style={{ width: '28%' }}>{say('instance')}</th>
            <th>{say('state')}</th>
            <th style={{ width: '20%' }}>{say('runs')}</th>
          </tr>
        </thead>
        <tbody>
          {running.slice(0, shownMax).map((each) => (
            <Line
              key={`${keyOf(each.instance)} ${each.runs.app}/${each.runs.namespace}`}
              name={name}
              running={each}
              changed={changed}
            />
          ))}
        </tbody>
      </table>
      {running.length > shownMax && (
        <div className="empty">{say('andMore', { count: running.length - shownMax })}</div>
      )}
    </div>
  );
}

function Line({
  name,
  running: { instance, runs, state, outcome },
  changed,
}: {
  readonly name: NamespaceName;
  readonly running: Running;
  readonly changed: readonly string[];
}) {
  const { say } = useTexts();
  const own = overriddenOf(runs, changed);
  const below = runs.extends?.find((each) => isSame(each, name));
  const release = isSame(runs, name) ? runs.release : below?.release;
  const { dot, word } = displayOf(state, outcome);
  const hasFailed = outcome?.state === 'failed';
  return (
    <tr className={state === 'rejected' || hasFailed ? 'wrong' : ''}>
      <td className="mono">
        <Link to="/$env/-/instances" params={{ env: name.env }} search={{ open: keyOf(instance) }}>
          {instance.instance}
        </Link>
        {instance.app !== name.app && <span className="dim"> {instance.app}</span>}
      </td>
      <td>
        <span className="row">
          <span className={`dot ${dot}`} />
          <span>
            {say(word)}
            {state === 'rejected' && runs.error !== undefined && say('colon') + runs.error}{' '}
            {state === 'rejected' && <Causes running={runs} />}
            {state === 'applied' && <RestartNote paths={(below ?? runs).awaitsRestart} />}{' '}
            {state === 'applied' && (below ?? runs).changedSinceStartup !== undefined && (
              <span className="chip warn">{say('explainRead_changed')}</span>
            )}{' '}
            {own.length > 0 && (
              <span className="dim">· {say('keepsOwn', { paths: own.join(say('listSeparator')) })}</span>
            )}
          </span>
        </span>
        <div style={{ marginLeft: 16 }}>
          <OutcomeNote state={state} outcome={outcome} />
        </div>
        {stateOf(instance) === 'unhealthy' && !hasFailed && <InstanceStatus instance={instance} />}
        {state === 'rejected' && (
          <div className="small dim" style={{ marginLeft: 16 }}>
            {say('keepsLast')}
          </div>
        )}
      </td>
      <td>
        {release === undefined ? say('notReported') : say('release', { number: release })}{' '}
        {runs.trial !== undefined && <span className="chip warn">{say(selectionLabel(runs.trial))}</span>}
      </td>
    </tr>
  );
}
