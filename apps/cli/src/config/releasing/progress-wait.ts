import {
  CenterError,
  type CreateRollback,
  type Progress,
  type ReleaseOutcome,
  type Verdict,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { counted } from '../base/changes.js';
import { onReason } from '../base/older-center.js';
import { type ConfigSession } from '../base/session.js';
import { isUnknownOutcome, withPinnedRollback } from '../base/unknown-outcome.js';
import { aboutChangedKeys } from './changed-keys.js';
import { rollbackLines } from './release-lines.js';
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

/** Decides from the progress, for a center that does not conclude releases. Returns the exit code. */
export async function awaitProgress(
  session: ConfigSession,
  awaited: Awaited,
  target: WaitTarget,
  result: WaitResult,
): Promise<number> {
  const progress = await waitForInstances(session, awaited, target);
  result.progress = [...(result.progress ?? []), ...progress];
  // The progress of a later release says nothing about this one.
  const own = progress.filter(({ release }, at) => ['0', release].includes(awaited.documents[at]!.release));
  const failed = own.filter((each) => !hasApplied(each, target.fraction));
  if (failed.length === 0 && own.length === progress.length)
    return showApplied(session, awaited, progress, target);
  await showProgress(session, own);
  if (target.rollsBack === true) {
    const undone = await rollBackOwnRelease(session, failed);
    if (undone !== undefined) result.rollback = undone;
    session.showLines(
      undone
        ? rollbackLines(undone, 'rolled back')
        : ['not rolled back: a newer release has replaced this one'],
    );
  } else if (failed.length === 0) session.showLines(['a newer release has replaced this one']);
  else await warnOfFailures(session, awaited.env, failed);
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
  { fraction }: WaitTarget,
): Promise<number> {
  const rotations = rotationsOf(awaited, progress);
  const shown = await Promise.all(progress.map((each) => aboutChangedKeys(session, each)));
  session.showLines(
    shown.flatMap((each, at) => [...progressLines(each), ...rotationLines(rotations[at] ?? [])]),
  );
  return fraction === 1 && rotations.flat().some(({ open }) => open > 0)
    ? exitCodes.notApplied
    : exitCodes.done;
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
    const canUndo = detail !== undefined && (detail.restores ?? detail.restoredTo) === undefined;
    const target = `${refText(each)} --env ${env}`;
    const advice = canUndo
      ? `correct it, or run \`conclave config rollback ${target} --if-current ${each.release}\``
      : `check the instances' logs; if its values are the cause, correct them, or find a release that worked with \`conclave config history ${target}\` and pass it to \`rollback --to\``;
    terminal.tell(
      `warning: release ${each.release} stays current, so an instance that starts gets it too; ${advice}`,
    );
  }
}

/**
 * Rolls back the group through any of its failed namespaces. `seenRelease` makes the center reject the request if
 * another release has arrived. Returns undefined when that is so for all of them.
 */
async function rollBackOwnRelease(
  { center, env, terminal }: ConfigSession,
  failed: readonly Progress[],
): Promise<ReleaseOutcome | undefined> {
  for (const progress of failed) {
    const { app, namespace, release: seenRelease } = progress;
    const comment = `automatic rollback: ${rollbackCause(progress)} the release`;
    const request: CreateRollback = { env, app, namespace, seenRelease, comment };
    try {
      return await center
        .rollback(request)
        .catch(
          onReason(['no-earlier-release'], () => center.rollback({ ...request, skipFirstReleases: true })),
        );
    } catch (error) {
      if (error instanceof CenterError && error.code === 'conflict') continue;
      terminal.tell(
        isUnknownOutcome(error)
          ? 'the release was published, and its automatic rollback was not confirmed'
          : 'the automatic rollback failed; check the current release with `conclave config history`',
      );
      throw withPinnedRollback(error, request);
    }
  }
  return undefined;
}

function rollbackCause({ failed, missing }: Progress): string {
  if (failed !== undefined) return `${counted(failed, 'instance')} failed with`;
  return missing === undefined
    ? 'too few instances applied'
    : `${counted(missing.length, 'instance')} went missing after`;
}
