import { type CenterClient, CenterError, type NumberedRelease, type Progress } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type Terminal } from '../terminal.js';

export const pollIntervalMs = 500;
/** The maximum number of instances that are listed for one namespace. */
const listedMax = 10;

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
}

/**
 * Waits until the target is met in every namespace, rejections make that impossible, or the timeout expires.
 * The result is in the order of the outcome's documents.
 *
 * @throws CenterError `unavailable` (rejects) when the progress is unknown at the timeout.
 */
export async function waitForInstances(
  { center, terminal }: WaitContext,
  outcome: Awaited,
  { fraction, timeoutMs }: WaitTarget,
): Promise<readonly Progress[]> {
  const deadline = terminal.now() + timeoutMs;
  for (let printed = ''; ; await terminal.wait(pollIntervalMs)) {
    const progress = await readProgress(center, outcome);
    const isExpired = terminal.now() >= deadline;
    if (progress !== undefined && (isExpired || isDecided(progress, fraction))) return progress;
    if (isExpired) {
      const message =
        'the release was published, but the config center did not report its progress in time; ' +
        'check it with `conclave config instances`';
      throw new CenterError({ code: 'unavailable', message });
    }
    const line = progress?.map(progressLine).join('; ') ?? 'waiting for the config center';
    if (line !== printed) terminal.tell(line);
    printed = line;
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

export function progressLine({
  applied,
  pending,
  rejected,
  restartNeeded,
  overridden,
  ...name
}: Progress): string {
  const restarts = restartNeeded === undefined ? '' : `, restart needed on ${restartNeeded.instances}`;
  const overrides = overridden === undefined ? '' : `, local overrides on ${overridden.instances}`;
  const rejections = rejected === 0 ? '' : `, ${rejected} rejected`;
  return `${refText(name)}: applied ${applied} of ${applied + pending + rejected}${restarts}${overrides}${rejections}`;
}

export function progressLines(progress: Progress): readonly string[] {
  const laggards = progress.laggards
    .slice(0, listedMax)
    .map(({ instance, state, error }) => `  ${state}  ${instance}${error === undefined ? '' : `: ${error}`}`);
  const paths = progress.restartNeeded?.paths.join(', ');
  const restart =
    paths === undefined
      ? []
      : [`  restart needed for ${paths}; \`conclave config instances\` lists the instances`];
  const overridden = progress.overridden?.paths.join(', ');
  const overrides = overridden
    ? [`  local overrides of ${overridden}; \`conclave config explain APP --path PATH\` lists the instances`]
    : [];
  return [progressLine(progress), ...laggards, ...restart, ...overrides];
}
