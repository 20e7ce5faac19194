import {
  CenterError,
  completePlan,
  type CreateRelease,
  defaultSteps,
  instancesOfStep,
  isRequestSignal,
  parseLabels,
  type PromoteRollout,
  type Rollout,
  type RolloutPlan,
  withoutEmptySteps,
} from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { warnOfRelease, warnOfSet } from '../reading/declared-command.js';
import { changeLines, effectiveLines } from '../base/changes.js';
import { warnOfDependentRequests } from '../base/open-requests.js';
import { targetFor } from './policy-flags.js';
import { type PreflightFlags, preflightOptions, reportPreflight } from './preflight-flags.js';
import { ProgressLog } from './progress-log.js';
import { awaitRotations, pollIntervalMs, rotationsOf } from './release-progress.js';
import { requestWarnings } from './request-lines.js';
import {
  adviceLines,
  nextLines,
  previewLines,
  remainingLines,
  stateKey,
  stateLine,
  statusLines,
  withActualCanaries,
  summaryLine,
} from './rollout-lines.js';
import { rotationLines } from './rotation-lines.js';
import { conclude } from './verdict-command.js';
import { type ConfigSession } from '../base/session.js';
import { durationOf, namespaceOf } from '../base/words.js';

interface WaitOptions {
  readonly wait?: string | boolean;
  readonly timeout?: string;
}

export interface RolloutOptions extends WaitOptions {
  readonly rollout?: string | true;
  readonly gray?: string;
  readonly label?: readonly string[];
  readonly bake?: string;
  readonly stepDeadline?: string;
  readonly expectErrors?: string;
}

/** Without any response for this long, `--wait` gives up. The rollout continues. */
const silenceMaxMs = 5 * 60_000;

/** Enough for an abort to return the content to the draft, and to reach the canaries that need no restart. */
const restoreWaitMs = 10_000;

/** The plan that the flags of `release` describe; undefined for an ordinary release. @throws UsageError, CenterError */
export function planOf({
  rollout,
  gray,
  label,
  bake,
  stepDeadline,
  expectErrors,
  wait,
}: RolloutOptions): RolloutPlan | undefined {
  const steps = rollout ?? gray;
  if (expectErrors?.trim() === '')
    throw new UsageError('--expect-errors needs a reason; nothing was released');
  if (steps === undefined) {
    if ((label ?? stepDeadline) === undefined) return undefined;
    throw new UsageError('--label and --step-deadline require --rollout or --gray; nothing was released');
  }
  if (typeof wait === 'string')
    throw new UsageError(
      '--wait takes no percentage in a rollout, whose steps say whom to wait for; nothing was released',
    );
  return completePlan({
    steps: steps === true ? defaultSteps : steps.split(','),
    bakeMs: durationOf('--bake', bake),
    deadlineMs: durationOf('--step-deadline', stepDeadline),
    labels: parseLabels(label ?? []),
    manual: gray !== undefined,
  });
}

/** `conclave config release --rollout` and `--gray`. Returns the exit code. */
export async function startRollout(
  session: ConfigSession,
  { dryRun, ...request }: CreateRelease,
  given: RolloutPlan,
  options: RolloutOptions & PreflightFlags,
): Promise<number> {
  const { center, env } = session;
  const timeoutMs = durationOf('--timeout', options.timeout);
  const release = { ...request, preflight: preflightOptions({ ...options, check: true }) };
  const acknowledged = options.acknowledge && { preflight: { acknowledge: options.acknowledge } };
  const full = await center.rollouts.preview({
    env,
    documents: release.documents,
    plan: given,
    ...acknowledged,
  });
  const preview = options.rollout === true ? withoutEmptySteps(full) : full;
  const plan = { ...given, steps: preview.steps.map(({ target }) => target) };
  if (dryRun === true) {
    // A rollout takes whole drafts.
    const outcome = await center.release({ ...release, dryRun, skipUnchanged: true, includeAborted: true });
    const changes = [
      ...outcome.documents.flatMap((each) => [
        `would roll out  ${refText(each)} in '${env}'`,
        ...changeLines(each.changes),
      ]),
      ...effectiveLines(outcome),
    ];
    session.show({ ...outcome, preview }, () => [...changes, ...previewLines(preview)]);
    warnOfRelease(session, outcome);
    reportPreflight(session.terminal, outcome, release.preflight);
    return outcome.preflight?.isBlocked === true ? exitCodes.blocked : exitCodes.done;
  }
  const changes = await draftLines(session, release.documents);
  let rollout: Rollout;
  try {
    rollout = await center.rollouts.start({ ...release, plan, expectErrors: options.expectErrors });
  } catch (error) {
    // A pipeline that runs twice gets the same result twice, as with an ordinary release.
    if (!(error instanceof CenterError) || error.reason !== 'nothing-to-release') throw error;
    session.showLines([error.message]);
    const skipped = release.documents.map(({ app, namespace }) => ({ app, namespace }));
    return conclude(
      session,
      { env, documents: [], skipped },
      options.wait === true ? targetFor({ timeoutMs }) : undefined,
    );
  }
  session.showLines([
    `started rollout ${rollout.id} of ${rollout.documents.map(refText).join(', ')} in '${env}'`,
    ...changes,
    ...effectiveLines(rollout),
    ...previewLines(withActualCanaries(preview, rollout)),
  ]);
  reportPreflight(session.terminal, rollout, release.preflight);
  if (options.wait === true) return follow(session, rollout, timeoutMs);
  session.show(rollout, () => nextLines(rollout));
  return exitCodes.done;
}

export async function listRollouts(session: ConfigSession): Promise<void> {
  const rollouts = await session.center.rollouts.list(session.env);
  session.show(rollouts, () =>
    rollouts.length === 0 ? [`no rollouts in '${session.env}'`] : rollouts.map(summaryLine),
  );
}

export async function rolloutStatus(
  session: ConfigSession,
  name: string,
  options: WaitOptions,
): Promise<number> {
  const timeoutMs = durationOf('--timeout', options.timeout);
  const rollout = await find(session, name);
  if (options.wait === true) return follow(session, rollout, timeoutMs);
  session.show(rollout, () => statusLines(rollout));
  return exitCodes.done;
}

export function controlRollout(action: 'pause' | 'resume' | 'abort') {
  return async (session: ConfigSession, name: string): Promise<void> => {
    const rollout = await session.center.rollouts[action](await find(session, name));
    session.show(rollout, () => [summaryLine(rollout), ...nextLines(rollout)]);
  };
}

export async function promoteRollout(
  session: ConfigSession,
  name: string,
  { allowMissingKeys, ...flags }: PreflightFlags & Pick<PromoteRollout, 'allowMissingKeys'>,
): Promise<void> {
  const overrides = { preflight: preflightOptions(flags), allowMissingKeys };
  const found = await find(session, name);
  await warnOfDependentRequests(session, found.documents);
  const rollout = await session.center.rollouts.promote(found, overrides);
  session.show(rollout, () => [summaryLine(rollout), ...nextLines(rollout)]);
}

/** The changes that a rollout is about to take from the drafts. It also warns of unknown keys. */
async function draftLines(session: ConfigSession, refs: readonly NamespaceRef[]): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const { app, namespace } of refs) {
    const name = { env: session.env, app, namespace };
    const changes = (await session.center.namespace(name)).draft?.changes ?? [];
    const values = changes.flatMap(({ path, after }) =>
      after === undefined ? [] : [[path, after] as const],
    );
    await warnOfSet(session, name, Object.fromEntries(values));
    lines.push(...changeLines(changes));
  }
  return lines;
}

/** Names the rollouts that a release or rollback of these namespaces aborts. It only warns, so it ignores a failed request. */
export async function warnOfRollouts(
  { center, env, terminal }: ConfigSession,
  refs: readonly NamespaceRef[],
): Promise<void> {
  const rollouts = await center.rollouts.list(env).catch((error: unknown) => {
    if (!(error instanceof CenterError)) throw error;
  });
  const names = new Set(refs.map(refText));
  for (const { id, state, documents } of rollouts ?? []) {
    const affected = documents.map(refText).filter((name) => names.has(name));
    if (affected.length === 0 || state === 'promoted' || state === 'aborted') continue;
    terminal.tell(
      `warning: rollout ${id} of ${affected.join(', ')} is in progress; a new release or rollback aborts it and returns its changes to the draft, except at the paths that it changes itself`,
    );
  }
}

/** @param name an id, or `app/namespace` for the newest rollout of that namespace. */
async function find({ center, env }: ConfigSession, name: string): Promise<Rollout> {
  if (!name.includes('/')) return center.rollouts.get({ env, id: name });
  const wanted = refText(namespaceOf(name, env));
  const found = (await center.rollouts.list(env)).find(({ documents }) =>
    documents.map(refText).includes(wanted),
  );
  if (found !== undefined) return center.rollouts.get(found);
  throw new UsageError(
    `${wanted} has no recent rollout in '${env}'; to list rollouts, run: conclave config rollout list`,
  );
}

/** Prints the progress until the rollout ends, or a gray release has baked. Returns the exit code. */
async function follow(session: ConfigSession, first: Rollout, timeoutMs = Infinity): Promise<number> {
  const { center, terminal } = session;
  const deadline = terminal.now() + timeoutMs;
  const checked = first.preflight === undefined ? {} : { preflight: first.preflight };
  let rollout = first;
  let respondedAt = terminal.now();
  let isReachable = true;
  let largestSize = 0;
  const log = new ProgressLog(terminal);
  const noted = new Set<string>();
  while (rollout.state === 'running' || rollout.state === 'paused') {
    if (terminal.now() >= Math.min(deadline, respondedAt + silenceMaxMs)) break;
    largestSize = Math.max(largestSize, instancesOfStep(rollout));
    if (isReachable) log.update(stateLine(rollout), stateKey(rollout, largestSize));
    else log.update('waiting for the config center');
    const notes = [
      ...requestWarnings(rollout),
      ...(isRequestSignal(rollout.reason?.code) ? adviceLines(rollout) : []),
    ];
    for (const note of notes) {
      const withoutCounts = note.replace(/ \d+(?: of \d+|(?=[,)]))/g, '');
      if (!noted.has(withoutCounts)) terminal.tell(note);
      noted.add(withoutCounts);
    }
    await terminal.wait(pollIntervalMs);
    try {
      rollout = await center.rollouts.get(rollout);
      respondedAt = terminal.now();
      isReachable = true;
    } catch (error) {
      if (!(error instanceof CenterError) || error.code !== 'unavailable') throw error;
      isReachable = false;
    }
  }
  rollout = await afterRestore(session, rollout);
  const isOpen = rollout.state === 'running' || rollout.state === 'paused';
  const note = isOpen ? ['stopped waiting; the rollout has not ended'] : [];
  const progress = rollout.state === 'promoted' ? await awaitRotations(session, rollout) : [];
  const rotations = rotationsOf(rollout, progress).flatMap(rotationLines);
  const result = { ...rollout, ...checked, ...(progress.length > 0 && { progress }) };
  session.show(result, () => [
    stateLine(rollout),
    ...note,
    ...rotations,
    ...remainingLines(rollout),
    ...nextLines(rollout),
  ]);
  // An open rollout can still be promoted, and `blocked` promises that nothing was released.
  if (isOpen) return exitCodes.failed;
  return rollout.state === 'aborted' ? exitCodes.blocked : exitCodes.done;
}

/** Waits briefly until no instance runs an aborted change, and each document is back in the draft or has a problem. */
async function afterRestore({ center, terminal }: ConfigSession, first: Rollout): Promise<Rollout> {
  const deadline = terminal.now() + restoreWaitMs;
  let rollout = first;
  const isReturning = (): boolean =>
    rollout.remaining !== undefined ||
    rollout.documents.some(({ frozen }) => frozen !== undefined && frozen.problem === undefined);
  while (isReturning() && terminal.now() < deadline) {
    await terminal.wait(pollIntervalMs);
    // The abort is final, so a failed read must not replace its exit code.
    rollout = await center.rollouts.get(rollout).catch(() => rollout);
  }
  return rollout;
}
