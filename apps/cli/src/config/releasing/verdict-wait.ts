import {
  type AutomaticRollback,
  CenterError,
  defaultVerdictTimeoutMs,
  hasFailedWork,
  type Progress,
  releasedDocument,
  type ReleaseOutcome,
  upgradeAdvice,
  type Verdict,
} from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { type ConfigSession } from '../base/session.js';
import { workTexts } from './evidence-text.js';
import { ProgressLog } from './progress-log.js';
import { showApplied, showProgress, type WaitResult, warnOfFailures } from './progress-wait.js';
import { rollbackLines } from './release-lines.js';
import {
  type Awaited,
  hasApplied,
  pollIntervalMs,
  readProgress,
  rotationsOf,
  waitForInstances,
  waitingLine,
  waitingState,
  type WaitTarget,
} from './release-progress.js';
import {
  attachCommand,
  bakeText,
  clearedLine,
  clearingAdvice,
  laterFailureLines,
  progressOfEvidence,
  recoveryLines,
  verdictLines,
} from './verdict-lines.js';

/** How often the progress is read again from a center that lags behind the one that has concluded. */
const lagPollsMax = 4;
/** Most releases are applied in this time, and then need no line about waiting. */
const quietMs = 3_000;
/** A center watches the work for up to 30 s after a rollback. */
const recoveryWaitMs = 40_000;

/**
 * Polls until the release has its verdict.
 *
 * @throws CenterError `unavailable` (rejects) when no center responds, or none observes the release; with the reason
 * `unsupported` when the center has no verdict for it.
 */
export async function awaitVerdict(
  session: ConfigSession,
  awaited: Awaited,
  { timeoutMs }: WaitTarget,
): Promise<Verdict> {
  const { center, terminal } = session;
  const first = { ...awaited.documents[0]!, env: awaited.env };
  let [respondedAt, advancedAt, observedMs] = [terminal.now(), terminal.now(), 0];
  const log = new ProgressLog(terminal);
  const quietUntil = terminal.now() + quietMs;
  for (; ; await terminal.wait(pollIntervalMs)) {
    const verdict = await center.verdict(first, first.release).catch(withoutVerdict);
    if (verdict === undefined) {
      const message = `the release was published, but the config center has no verdict for it, so it is not known to work and may not be rolled back; check it with \`conclave config instances\`, and ${upgradeAdvice}`;
      throw new CenterError({ code: 'invalid', reason: 'unsupported', message });
    }
    if (verdict !== 'unavailable' && verdict.state !== 'pending') return verdict;
    const now = terminal.now();
    if (verdict !== 'unavailable') respondedAt = now;
    if (verdict !== 'unavailable' && verdict.observedMs !== observedMs)
      [advancedAt, observedMs] = [now, verdict.observedMs];
    if (now - respondedAt > timeoutMs || now - advancedAt > timeoutMs + defaultVerdictTimeoutMs) {
      const message = `the release was published, but no config center has concluded it in time; its policy still applies; check the Cluster page, and then run: ${attachCommand(first.env, first)}`;
      throw new CenterError({ code: 'unavailable', message });
    }
    if (verdict === 'unavailable') log.update('waiting for the config center');
    else if (verdict.bake !== undefined) log.update(bakeLine(verdict, verdict.bake), 'baking');
    else if (now >= quietUntil) await logApplying(session, verdict, log);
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
  if (verdict.cleared !== undefined) {
    session.showLines([clearedLine(verdict.cleared)]);
    return exitCodes.done;
  }
  if (state === 'working' || state === 'untested') {
    result.progress = (await appliedProgress(session, verdict, target)) ?? result.progress;
    return showPassed(session, verdict, result.progress, target);
  }
  // The progress can lag behind a rollback, and would then show the release as current.
  const current = rollback === undefined ? ((await ownProgress(session, verdict)) ?? []) : [];
  result.progress = result.progress.map((each, at) => ({ ...each, ...notesOf(current[at]) }));
  if (state !== 'superseded')
    await showProgress(
      session,
      result.progress.map((each) => ({ ...each, notExercised: undefined })),
    );
  session.showLines(verdictLines(verdict, session.terminal));
  // Its advice is a plain rollback, which must not lead to a release that has failed.
  const canReturn = verdict.notRolledBack === undefined || verdict.notRolledBack === 'not-caused';
  if (current.length > 0 && canReturn)
    await warnOfFailures(session, env, result.progress, hasFailedWork(verdict));
  if (current.length > 0 && hasFailedWork(verdict)) session.terminal.tell(clearingAdvice(verdict));
  if (rollback === undefined) return exitCodes.notApplied;
  result.rollback = await rollbackOutcome(session, env, rollback);
  session.showLines(rollbackLines(result.rollback, 'rolled back'));
  if (rollback.isUnproven === true)
    session.terminal.tell(
      'warning: the restored release is not known to work either; check `conclave config status`, and pick an earlier one with `rollback --to`',
    );
  result.verdict = await awaitRecovery(session, verdict, target);
  session.showLines(recoveryLines(result.verdict));
  return exitCodes.notApplied;
}

/** Prints a verdict that is working or untested, and any failures since. Returns the exit code. */
async function showPassed(
  session: ConfigSession,
  verdict: Verdict,
  progress: readonly Progress[],
  target: WaitTarget,
): Promise<number> {
  const later = laterFailureLines(verdict, progress);
  const hasFailedLater = later.length > 0 || verdict.laterFailure !== undefined;
  const isRejected =
    progress.some((each) => each.rejected > 0 && !hasApplied(each, target.fraction)) &&
    !verdict.documents.some(({ evidence }) => evidence.some((each) => each.state === 'ignored'));
  const shown = progress.map((each, at) => withTestedWork(each, verdict, at));
  if (!hasFailedLater && !isRejected) {
    const code = await showApplied(session, verdict, shown, target);
    session.showLines(verdictLines(verdict, session.terminal, progress));
    return code;
  }
  await showProgress(session, shown);
  session.showLines([
    ...verdictLines(
      { ...verdict, afterVerdict: verdict.afterVerdict ?? 'failed-later' },
      session.terminal,
      progress,
    ),
    'instances have failed since the verdict, which rolls nothing back',
    ...later,
  ]);
  await warnOfFailures(session, verdict.env, (await ownProgress(session, verdict)) ?? [], hasFailedLater);
  return exitCodes.notApplied;
}

/** An instance reports only its checks. The verdict also knows whether work has exercised it. */
function withTestedWork(progress: Progress, { documents, work }: Verdict, at: number): Progress {
  if (work === undefined || progress.notExercised === undefined) return progress;
  const { notExercised } = progressOfEvidence(documents[at]!);
  const hasShownWork =
    work.findings.length > 0 && notExercised?.causes.every((cause) => cause === 'unchecked') === true;
  return { ...progress, notExercised: hasShownWork ? undefined : notExercised };
}

/** After a rollback for failed work, waits until the center knows whether the failures have ended. */
async function awaitRecovery(
  { center, terminal }: ConfigSession,
  concluded: Verdict,
  { timeoutMs, followsTurns }: WaitTarget,
): Promise<Verdict> {
  const first = { ...concluded.documents[0]!, env: concluded.env };
  const remainingMs = followsTurns === true ? Infinity : timeoutMs - concluded.observedMs;
  const deadline = terminal.now() + Math.min(recoveryWaitMs, remainingMs);
  const log = new ProgressLog(terminal);
  let verdict = concluded;
  while (verdict.recovery === 'pending' && terminal.now() < deadline) {
    log.update('waiting to see whether the failures end');
    await terminal.wait(pollIntervalMs);
    // The rollback is final, so a failed read or a lagging center must not replace its result.
    const read = await center.verdict(first, first.release).catch(() => undefined);
    if (read?.recovery !== undefined) verdict = read;
  }
  return verdict;
}

function bakeLine({ work }: Verdict, bake: NonNullable<Verdict['bake']>): string {
  return [`waiting: applied, ${bakeText(bake)}`, ...workTexts(work?.apps ?? [])].join('; ');
}

/** The live progress is newer, but only the evidence has the instances that have gone. */
async function logApplying(session: ConfigSession, verdict: Verdict, log: ProgressLog): Promise<void> {
  const progress =
    verdict.observedMs > 0 ? verdict.documents.map(progressOfEvidence) : await ownProgress(session, verdict);
  if (progress !== undefined) log.update(waitingLine(progress), waitingState(progress));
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
  if (progress === undefined || target.fraction < 1 || target.isDefault === true) return progress;
  if (rotationsOf(verdict, progress).flat().length === 0) return progress;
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

/** The usual message for an unknown route would hide that the release was published. */
function withoutVerdict(error: unknown): 'unavailable' | undefined {
  if (error instanceof CenterError && error.code === 'unavailable') return 'unavailable';
  if (error instanceof CenterError && error.reason === 'unsupported') return undefined;
  throw error;
}
