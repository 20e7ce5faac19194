import { type Progress, type ReleaseOutcome, type Verdict } from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { type ConfigSession } from '../base/session.js';
import { aboutChangedKeys } from './changed-keys.js';
import {
  type Awaited,
  hasApplied,
  progressLines,
  rotationsOf,
  waitForInstances,
  type WaitTarget,
} from './release-progress.js';
import { rotationLines } from './rotation-lines.js';

/** What a wait adds to a command's JSON output. It is filled step by step, so that an error loses nothing. */
export interface WaitResult {
  verdict?: Verdict;
  progress?: readonly Progress[];
  rollback?: ReleaseOutcome;
}

/**
 * Waits until instances have returned from a rollout or trial to the current releases. That publishes no release, so
 * it has no verdict. Returns the exit code.
 */
export async function awaitCurrentReleases(
  session: ConfigSession,
  refs: readonly NamespaceRef[],
  target: WaitTarget,
  result: WaitResult,
): Promise<number> {
  const awaited: Awaited = { env: session.env, documents: refs.map((ref) => ({ ...ref, release: '0' })) };
  const progress = await waitForInstances(session, awaited, target);
  result.progress = [...(result.progress ?? []), ...progress];
  const failed = progress.filter((each) => !hasApplied(each, target.fraction));
  if (failed.length === 0) return showApplied(session, awaited, progress, target);
  await showProgress(session, progress);
  await warnOfFailures(session, awaited.env, failed);
  return exitCodes.notApplied;
}

export async function showProgress(session: ConfigSession, progress: readonly Progress[]): Promise<void> {
  for (const each of progress) session.showLines(progressLines(await aboutChangedKeys(session, each)));
}

/** Only a success shows rotations, because the previous value of a failed release is about to be needed again. */
export async function showApplied(
  session: ConfigSession,
  awaited: Awaited,
  progress: readonly Progress[],
  { fraction, isDefault = false }: WaitTarget,
): Promise<number> {
  const rotations = rotationsOf(awaited, progress);
  const shown = await Promise.all(progress.map((each) => aboutChangedKeys(session, each)));
  session.showLines(
    shown.flatMap((each, at) => [...progressLines(each), ...rotationLines(rotations[at] ?? [])]),
  );
  const hasOpenRotation = fraction === 1 && !isDefault && rotations.flat().some(({ open }) => open > 0);
  // If all instances are unsupported, they may all have rejected the release.
  const isUnconfirmed = progress.some(({ applied, unknown = 0 }) => applied === 0 && unknown > 0);
  return hasOpenRotation || isUnconfirmed ? exitCodes.notApplied : exitCodes.done;
}

/** @param haveAllFailed set for failures that the progress does not show, such as failed work. */
export async function warnOfFailures(
  { center, terminal }: ConfigSession,
  env: string,
  progress: readonly Progress[],
  haveAllFailed = false,
): Promise<void> {
  for (const each of progress.filter(
    ({ failed, missing }) => haveAllFailed || (failed ?? missing) !== undefined,
  )) {
    const detail = await center.releaseDetail({ ...each, env }, each.release).catch(() => undefined);
    // Undoing a rollback or restore would bring back the values that it has replaced.
    const canUndo = detail !== undefined && detail.isUndo !== true;
    const advice = failureAdvice(`${refText(each)} --env ${env}`, each.release, canUndo);
    terminal.tell(
      `warning: release ${each.release} stays current, so an instance that starts gets it too; ${advice}`,
    );
  }
}

function failureAdvice(target: string, release: string, canUndo: boolean): string {
  const correction = "check the instances' logs; if its values are the cause, correct them";
  // A first release has no predecessor to return to.
  if (release === '1') return correction;
  return canUndo
    ? `correct it, or run \`conclave config rollback ${target} --if-current ${release}\``
    : `${correction}, or find a release that worked with \`conclave config history ${target}\` and pass it to \`rollback --to\``;
}
