import {
  type AutomaticRollback,
  CenterError,
  defaultVerdictTimeoutMs,
  type Progress,
  releasedDocument,
  type ReleaseOutcome,
  type Verdict,
} from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { isUnknownRoute } from '../base/older-center.js';
import { type ConfigSession } from '../base/session.js';
import { showApplied, type WaitResult, warnOfFailures } from './progress-wait.js';
import { rollbackLines } from './release-lines.js';
import {
  type Awaited,
  hasApplied,
  pollIntervalMs,
  progressLines,
  readProgress,
  rotationsOf,
  waitForInstances,
  waitingLine,
  type WaitTarget,
} from './release-progress.js';
import { attachCommand, progressOfEvidence, verdictLines } from './verdict-lines.js';

/** How often the progress is read again from a center that lags behind the one that has concluded. */
const lagPollsMax = 4;

/**
 * Polls until the release has its verdict. Undefined if the center does not conclude it.
 *
 * @throws CenterError `unavailable` (rejects) when no center responds, or none observes the release.
 */
export async function awaitVerdict(
  session: ConfigSession,
  awaited: Awaited,
  { timeoutMs }: WaitTarget,
): Promise<Verdict | undefined> {
  const { center, terminal } = session;
  const first = { ...awaited.documents[0]!, env: awaited.env };
  let [respondedAt, advancedAt, observedMs] = [terminal.now(), terminal.now(), 0];
  for (let printed = ''; ; await terminal.wait(pollIntervalMs)) {
    const verdict = await center.verdict(first, first.release).catch(unlessUnavailable);
    if (verdict === undefined || (verdict !== 'unavailable' && verdict.state !== 'pending')) return verdict;
    const now = terminal.now();
    if (verdict !== 'unavailable') respondedAt = now;
    if (verdict !== 'unavailable' && verdict.observedMs !== observedMs)
      [advancedAt, observedMs] = [now, verdict.observedMs];
    if (now - respondedAt > timeoutMs || now - advancedAt > timeoutMs + defaultVerdictTimeoutMs) {
      const message = `the release was published, but no config center has concluded it in time; its policy still applies; check the Cluster page, and then run: ${attachCommand(first.env, first)}`;
      throw new CenterError({ code: 'unavailable', message });
    }
    const line =
      verdict === 'unavailable' ? 'waiting for the config center' : await pendingLine(session, verdict);
    if (line === printed || line === '') continue;
    terminal.tell(line);
    printed = line;
  }
}

/** Prints a verdict with its evidence, and returns the exit code. */
export async function showVerdict(
  session: ConfigSession,
  verdict: Verdict,
  target: WaitTarget,
  result: WaitResult,
): Promise<number> {
  const { env, state, documents, rollback } = verdict;
  result.verdict = verdict;
  result.progress = documents.map(progressOfEvidence);
  if (state === 'working' || state === 'untested') {
    result.progress = (await appliedProgress(session, verdict, target)) ?? result.progress;
    const hasFailedSince =
      result.progress.some((each) => each.rejected > 0 && !hasApplied(each, target.fraction)) &&
      !documents.some(({ evidence }) => evidence.some((each) => each.state === 'ignored'));
    if (hasFailedSince) session.showLines(result.progress.flatMap(progressLines));
    const code = hasFailedSince
      ? exitCodes.notApplied
      : showApplied(session, verdict, result.progress, target);
    session.showLines([
      ...verdictLines(verdict, result.progress),
      ...(hasFailedSince ? ['instances have failed since the verdict, which rolls nothing back'] : []),
    ]);
    if (hasFailedSince) await warnOfFailures(session, env, result.progress);
    return code;
  }
  const current = (await ownProgress(session, verdict)) ?? [];
  result.progress = result.progress.map((each, at) => ({ ...each, ...notesOf(current[at]) }));
  session.showLines([
    ...(state === 'superseded' ? [] : result.progress.flatMap(progressLines)),
    ...verdictLines(verdict),
  ]);
  // Its advice is a plain rollback, which must not lead to a release that has failed.
  const canReturn = verdict.notRolledBack === undefined || verdict.notRolledBack === 'not-caused';
  if (current.length > 0 && canReturn) await warnOfFailures(session, env, result.progress);
  if (rollback === undefined) return exitCodes.notApplied;
  result.rollback = await rollbackOutcome(session, env, rollback);
  session.showLines(rollbackLines(result.rollback, 'rolled back'));
  if (rollback.isUnproven === true)
    session.terminal.tell(
      'warning: the restored release is not known to work either; check `conclave config status`, and pick an earlier one with `rollback --to`',
    );
  return exitCodes.notApplied;
}

/** The live progress is newer, but only the evidence has the instances that have gone. */
async function pendingLine(session: ConfigSession, verdict: Verdict): Promise<string> {
  const progress =
    verdict.observedMs > 0 ? verdict.documents.map(progressOfEvidence) : await ownProgress(session, verdict);
  return progress === undefined ? '' : waitingLine(progress);
}

/** At 100%, it waits for the resources that the release has replaced to close. */
async function appliedProgress(
  session: ConfigSession,
  verdict: Verdict,
  target: WaitTarget,
): Promise<readonly Progress[] | undefined> {
  let progress = await ownProgress(session, verdict);
  const isLagging = (): boolean =>
    progress?.some((each) => each.rejected === 0 && !hasApplied(each, target.fraction)) === true;
  for (let polls = 0; polls < lagPollsMax && isLagging(); polls += 1) {
    await session.terminal.wait(pollIntervalMs);
    progress = await ownProgress(session, verdict);
  }
  if (progress === undefined || target.fraction < 1 || rotationsOf(verdict, progress).flat().length === 0)
    return progress;
  const timeoutMs = target.followsTurns === true ? target.timeoutMs : target.timeoutMs - verdict.observedMs;
  return waitForInstances(session, verdict, { ...target, timeoutMs });
}

/** Undefined once another release is current. Missing instances are left to the verdict. */
async function ownProgress(
  { center }: ConfigSession,
  verdict: Verdict,
): Promise<readonly Progress[] | undefined> {
  const progress = await readProgress(center, verdict);
  const isOwn = progress?.every(({ release }, at) => release === verdict.documents[at]?.release) === true;
  return isOwn ? progress.map(({ missing: _, ...each }) => each) : undefined;
}

function notesOf(progress: Progress | undefined): Partial<Progress> {
  const { unknown, restartNeeded, changedSinceStartup, overridden, rotations } = progress ?? {};
  return { unknown, restartNeeded, changedSinceStartup, overridden, rotations };
}

async function rollbackOutcome(
  { center }: ConfigSession,
  env: string,
  { revision, documents, movedOn, skipped }: AutomaticRollback,
): Promise<ReleaseOutcome> {
  const described = documents.map(({ app, namespace, release }) =>
    releasedDocument({ env, app, namespace }, release, (read) => read(center).catch(() => undefined)),
  );
  const details = documents.map((each) =>
    center.releaseDetail({ ...each, env }, each.release).catch(() => undefined),
  );
  const effective = (await Promise.all(details)).flatMap((detail) => detail?.effective ?? []);
  return {
    env,
    revision,
    documents: await Promise.all(described),
    effective: [...new Map(effective.map((each) => [formatRef(each), each])).values()],
    ...(movedOn.length > 0 && { movedOn }),
    ...(skipped.length > 0 && { skipped }),
  };
}

function unlessUnavailable(error: unknown): 'unavailable' | undefined {
  if (error instanceof CenterError && error.code === 'unavailable') return 'unavailable';
  if (isUnknownRoute(error)) return undefined;
  throw error;
}
