import {
  type CenterClient,
  CenterError,
  type NumberedRelease,
  type Progress,
  type Rotation,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type Terminal } from '../terminal.js';
import { Absences } from './absences.js';
import { counted } from './changes.js';
import { causeText, outcomeDetail } from './outcome-text.js';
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
  readonly terminal: Pick<Terminal, 'now' | 'wait' | 'tell'>;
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
  const absences = new Absences();
  let closedPolls = 0;
  for (let printed = ''; ; await terminal.wait(pollIntervalMs)) {
    const progress = await readProgress(center, outcome);
    const isExpired = deadline.hasPassed(progress ?? [], terminal.now());
    const isApplied = progress?.every((each) => hasApplied(each, 1)) === true;
    const rotations = isApplied && fraction === 1 ? rotationsOf(outcome, progress).flat() : [];
    const draining = Math.max(0, ...rotations.map(({ open }) => open));
    // An instance that has just vanished is in neither list of the center for a moment, so one result is not enough.
    closedPolls = rotations.length > 0 && draining === 0 ? closedPolls + 1 : 0;
    const isClosed = rotations.length === 0 || closedPolls > 1;
    const awaited = progress === undefined ? [] : absences.include(progress, terminal.now());
    if (progress !== undefined && (isExpired || (isClosed && isDecided(awaited, fraction)))) {
      if (absences.count > 0) terminal.tell(absenceWarning(absences.count));
      return progress;
    }
    if (isExpired) throw new CenterError({ code: 'unavailable', message: unknownProgress });
    const note = draining > 0 ? `; previous resources are draining on ${draining}` : '';
    const line =
      progress === undefined ? 'waiting for the config center' : awaited.map(progressLine).join('; ') + note;
    if (line !== printed) terminal.tell(line);
    printed = line;
  }
}

function absenceWarning(count: number): string {
  return `warning: ${counted(count, 'instance')} stopped reporting during the wait, and may not work with the release; check \`conclave config status\``;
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
async function readProgress(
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
  const atBest = progress.map((each) => ({ ...each, applied: each.applied + each.pending, pending: 0 }));
  return (
    progress.every((each) => hasApplied(each, fraction)) || atBest.some((each) => !hasApplied(each, fraction))
  );
}

export function hasApplied({ applied, pending, rejected }: Progress, fraction: number): boolean {
  const total = applied + pending + rejected;
  return total === 0 || applied / total >= fraction;
}

export function progressLine(progress: Progress): string {
  const { applied, pending, rejected, failed = 0, restarting, unconfirmed } = progress;
  const { restartNeeded, overridden, notExercised } = progress;
  const notes = [
    restartNeeded && `restart needed on ${restartNeeded.instances}`,
    overridden && `local overrides on ${overridden.instances}`,
    rejected > failed && `${rejected - failed} rejected`,
    failed > 0 && `${failed} failed`,
    restarting && `${restarting} restarting`,
    notExercised && `not exercised on ${notExercised.instances}`,
    unconfirmed && `unconfirmed on ${unconfirmed}`,
  ];
  return [
    `${refText(progress)}: applied ${applied} of ${applied + pending + rejected}`,
    ...notes.filter(Boolean),
  ].join(', ');
}

function laggardLine({ instance, state, error, outcome }: Progress['laggards'][number]): string {
  const detail = (outcome && outcomeDetail(outcome)) ?? error;
  return `  ${outcome?.state.replace('-', ' ') ?? state}  ${instance}${detail === undefined ? '' : `: ${detail}`}`;
}

function outcomeNotes({ laggards, failed = 0, notExercised, unconfirmed }: Progress): readonly string[] {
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
      : ['  unconfirmed: an older SDK does not report whether the application works']),
  ];
}

export function progressLines(progress: Progress): readonly string[] {
  const laggards = progress.laggards.slice(0, listedMax).map(laggardLine);
  const paths = progress.restartNeeded?.paths.join(', ');
  const restart =
    paths === undefined
      ? []
      : [`  restart needed for ${paths}; \`conclave config instances\` lists the instances`];
  const overridden = progress.overridden?.paths.join(', ');
  const overrides = overridden
    ? [`  local overrides of ${overridden}; \`conclave config explain APP --path PATH\` lists the instances`]
    : [];
  return [progressLine(progress), ...laggards, ...restart, ...overrides, ...outcomeNotes(progress)];
}
