import {
  type CenterClient,
  CenterError,
  type NumberedRelease,
  type Progress,
  releaseCounts,
  type Rotation,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { visible } from '../../table.js';
import { type Terminal } from '../../terminal.js';
import { awaitedCount, lostDuringWait } from './lost-instances.js';
import { causeText, outcomeDetail, startupReadText } from './outcome-text.js';
import { ProgressLog, type ProgressTerminal } from './progress-log.js';
import { rotationsSince } from './rotation-lines.js';

export const pollIntervalMs = 500;
/** The maximum number of instances that are listed for one namespace. */
const listedMax = 10;
/** An instance that claims to be restarting must not hold a pipeline for ever. */
const restartMaxMs = 10 * 60_000;
/** Twice the default drain time of a resource. */
const rotationMs = 60_000;
const unknownProgress =
  'the release was published, but the config center did not report its progress in time; ' +
  'check it with `conclave config instances`';

interface WaitContext {
  readonly center: Pick<CenterClient, 'progress'>;
  readonly terminal: Pick<Terminal, 'wait'> & ProgressTerminal;
}

/** The releases that instances should run. Release 0 means whichever is current. */
export interface Awaited {
  readonly env: string;
  readonly documents: readonly NumberedRelease[];
}

export interface WaitTarget {
  /** The fraction of instances that must apply the release, from 0 to 1. */
  readonly fraction: number;
  readonly timeoutMs: number;
  /** True for the default timeout, which begins again with each restart, because instances restart in turns. */
  readonly followsTurns?: boolean;
  /** True when no flag has asked for the wait. It then ends with the verdict, even if a replaced resource is still open. */
  readonly isDefault?: boolean;
}

/**
 * Waits until the target is met in every namespace, rejections make that impossible, or the timeout expires.
 * At 100%, it also waits for the resources that the releases have replaced to close. The result is in the order of the outcome's documents.
 *
 * @throws CenterError `unavailable` (rejects) when the progress is unknown at the timeout.
 */
export async function waitForInstances(
  { center, terminal }: WaitContext,
  outcome: Awaited,
  target: WaitTarget,
): Promise<readonly Progress[]> {
  const { fraction } = target;
  const deadline = new Deadline(target, terminal.now());
  const startedAt = terminal.now();
  let isConfirming = false;
  let lastTotal = 0;
  const log = new ProgressLog(terminal);
  for (; ; await terminal.wait(pollIntervalMs)) {
    const read = await readProgress(center, outcome);
    const progress = read?.map((each) => lostDuringWait(each, terminal.now() - startedAt));
    const isExpired = deadline.hasPassed(progress ?? [], terminal.now());
    const isApplied = progress?.every((each) => hasApplied(each, 1)) === true;
    const rotations = isApplied && fraction === 1 ? rotationsOf(outcome, progress).flat() : [];
    const draining = Math.max(0, ...rotations.map(({ open }) => open));
    const total = progress?.reduce((sum, each) => sum + totalOf(each), 0) ?? lastTotal;
    const isDone = progress !== undefined && draining === 0 && isDecided(progress, fraction);
    // An instance that has just vanished is in neither list of the center for a moment, so one result may not be enough.
    const isCertain = total >= lastTotal && (isConfirming || rotations.length === 0);
    if (progress !== undefined && (isExpired || (isDone && isCertain))) return progress;
    if (isExpired) throw new CenterError({ code: 'unavailable', message: unknownProgress });
    [isConfirming, lastTotal] = [isDone, total];
    const note = draining > 0 ? `; previous resources are draining on ${draining}` : '';
    if (progress === undefined) log.update('waiting for the config center');
    else log.update(waitingLine(progress) + note, draining > 0 ? 'draining' : waitingState(progress));
  }
}

/** After a promotion, waits only if canaries have rebuilt a resource. Otherwise it resolves to an empty list. */
export async function awaitRotations(context: WaitContext, promoted: Awaited): Promise<readonly Progress[]> {
  const { center, terminal } = context;
  const deadline = terminal.now() + rotationMs;
  let progress = await readProgress(center, promoted);
  for (; progress === undefined && terminal.now() < deadline; progress = await readProgress(center, promoted))
    await terminal.wait(pollIntervalMs);
  if (rotationsOf(promoted, progress ?? []).flat().length === 0) return [];
  return waitForInstances(context, promoted, { fraction: 1, timeoutMs: rotationMs, followsTurns: true });
}

/** In the order of the documents. */
export function rotationsOf(
  { documents }: Awaited,
  progress: readonly Progress[],
): readonly (readonly Rotation[])[] {
  return progress.map((each, at) => rotationsSince(each, documents[at]?.release ?? '0'));
}

class Deadline {
  private endsAt: number;
  private advancedAt: number;
  private applied = 0;

  constructor(
    private readonly target: WaitTarget,
    now: number,
  ) {
    this.advancedAt = now;
    this.endsAt = now + target.timeoutMs;
  }

  hasPassed(progress: readonly Progress[], now: number): boolean {
    const applied = progress.reduce((sum, each) => sum + each.applied, 0);
    if (applied > this.applied) [this.applied, this.advancedAt] = [applied, now];
    const isRestarting = progress.some(({ restarting }) => restarting !== undefined);
    if (this.target.followsTurns === true && isRestarting && now < this.advancedAt + restartMaxMs)
      this.endsAt = now + this.target.timeoutMs;
    return now >= this.endsAt;
  }
}

/** Undefined while the center is unreachable, or still reports the progress of an earlier release. */
export async function readProgress(
  center: WaitContext['center'],
  { env, documents }: Awaited,
): Promise<readonly Progress[] | undefined> {
  try {
    const progress = await Promise.all(documents.map((document) => center.progress({ ...document, env })));
    const isStale = documents.some(({ release }, at) => BigInt(progress[at]?.release ?? 0) < BigInt(release));
    return isStale ? undefined : progress;
  } catch (error) {
    if (error instanceof CenterError && error.code === 'unavailable') return undefined;
    throw error;
  }
}

function isDecided(progress: readonly Progress[], fraction: number): boolean {
  // An instance that rejects a release does not apply it later.
  const isOutOfReach = (each: Progress): boolean =>
    (each.applied + each.pending + awaitedCount(each)) / totalOf(each) < fraction;
  return progress.every((each) => hasApplied(each, fraction)) || progress.some(isOutOfReach);
}

export function hasApplied(progress: Progress, fraction: number): boolean {
  const total = totalOf(progress);
  return total === 0 || progress.applied / total >= fraction;
}

function totalOf({ applied, pending, rejected, missing = [] }: Progress): number {
  return applied + pending + rejected + missing.length;
}

/** The prefix distinguishes it from the result, which often has the same counts. */
export function waitingLine(progress: readonly Progress[]): string {
  // Only the result can limit these to the changed keys.
  const omitted = { overridden: undefined, restartNeeded: undefined, changedSinceStartup: undefined };
  const counts = progress.map((each) => progressLine({ ...each, ...omitted }));
  return `waiting: ${[...counts, ...lateStarts(progress).slice(0, 1)].join('; ')}`;
}

/** The state of a {@link ProgressLog}: the first failure or late start is news, and each further instance is not. */
export function waitingState(progress: readonly Progress[]): string {
  const isFailing = progress.some(({ rejected, missing }) => rejected > 0 || missing !== undefined);
  return `${isFailing ? 'failing' : 'applying'}${lateStarts(progress).length > 0 ? ', late' : ''}`;
}

function lateStarts(progress: readonly Progress[]): readonly string[] {
  return progress
    .flatMap(({ laggards }) => laggards)
    .flatMap(({ instance, outcome }) =>
      outcome?.state === 'in-progress' && outcome.reason !== undefined
        ? visible(`${instance}: ${outcome.reason}`)
        : [],
    );
}

export function progressLine(progress: Progress): string {
  const { applied, rejected, failed, selected } = releaseCounts(progress);
  const { restarting, unconfirmed, unknown, missing } = progress;
  const { restartNeeded, changedSinceStartup, overridden, notExercised } = progress;
  const notes = [
    selected > 0 && `${selected} in a trial or rollout`,
    restartNeeded && `restart needed on ${restartNeeded.instances}`,
    changedSinceStartup && `may need a restart on ${changedSinceStartup.instances}`,
    overridden && `local overrides on ${overridden.instances}`,
    rejected > failed && `${rejected - failed} rejected`,
    failed > 0 && `${failed} failed`,
    missing && `${missing.length} missing`,
    restarting && `${restarting} starting`,
    notExercised && `not exercised on ${notExercised.instances}`,
    unconfirmed && `unconfirmed on ${unconfirmed}`,
    unknown && `${unknown} more unsupported`,
  ];
  return [`${refText(progress)}: applied ${applied} of ${totalOf(progress)}`, ...notes.filter(Boolean)].join(
    ', ',
  );
}

function laggardLine({ instance, state, error, outcome }: Progress['laggards'][number]): string {
  const detail = (outcome && outcomeDetail(outcome)) ?? error;
  return `  ${outcome?.state.replace('-', ' ') ?? state}  ${instance}${detail === undefined ? '' : `: ${detail}`}`;
}

function missingLines({ missing }: Progress): readonly string[] {
  if (missing === undefined) return [];
  return [
    ...missing
      .flatMap(({ instance }) => (instance === undefined ? [] : `  missing  ${instance}`))
      .slice(0, listedMax),
    '  a missing instance has crashed, frozen or lost the store, or has stopped without closing its client; check its log',
  ];
}

function outcomeNotes({
  laggards,
  failed = 0,
  notExercised,
  unconfirmed,
  unknown,
}: Progress): readonly string[] {
  const named = laggards.flatMap(({ outcome }) => (outcome?.state === 'failed' ? outcome : []));
  const mayBeHealth = named.length < failed || named.some(({ cause }) => cause === 'health-check');
  return [
    ...(mayBeHealth
      ? [
          '  a health check that fails after a direct release can be a coincidence; --rollout compares with the other instances',
        ]
      : []),
    ...(notExercised?.causes ?? []).map((cause) => `  not exercised: ${causeText(cause)}`),
    ...(unconfirmed === undefined
      ? []
      : ['  unconfirmed: the report does not show whether the application works']),
    ...(unknown === undefined
      ? []
      : [
          '  unsupported: nothing shows whether the release works there; upgrade @conclave/client on the instances that `conclave config instances` marks',
        ]),
  ];
}

export function progressLines(progress: Progress): readonly string[] {
  const laggards = progress.laggards.slice(0, listedMax).map(laggardLine);
  const paths = progress.restartNeeded?.paths.join(', ');
  const restart =
    paths === undefined
      ? []
      : [`  restart needed for ${paths}; \`conclave config instances\` lists the instances`];
  const read = progress.changedSinceStartup?.paths.join(', ');
  const overridden = progress.overridden?.paths.join(', ');
  const overrides = overridden
    ? [`  local overrides of ${overridden}; \`conclave config explain APP --path PATH\` lists the instances`]
    : [];
  return [
    progressLine(progress),
    ...laggards,
    ...missingLines(progress),
    ...restart,
    ...(read === undefined
      ? []
      : [`  warning: ${startupReadText(read)}; the instances' logs name the readers`]),
    ...overrides,
    ...outcomeNotes(progress),
  ];
}
