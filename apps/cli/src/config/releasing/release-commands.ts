import {
  CenterError,
  type CreateRollback,
  type FailureReason,
  type NamespaceName,
  type Progress,
  type ReleasedDocument,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { type Command } from 'commander';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { changedSettingLines, changeLines, counted, effectiveLines } from '../base/changes.js';
import { warnOfRelease } from '../reading/declared-command.js';
import { warnOfDependentRequests } from '../base/open-requests.js';
import {
  preflightArguments,
  type PreflightFlags,
  preflightOptions,
  reportPreflight,
  withPreflight,
} from './preflight-flags.js';
import {
  hasApplied,
  progressLines,
  rotationsOf,
  waitForInstances,
  type WaitTarget,
} from './release-progress.js';
import { planOf, type RolloutOptions, startRollout, warnOfRollouts } from './rollout-commands.js';
import { rotationLines } from './rotation-lines.js';
import { type ConfigSession } from '../base/session.js';
import { isUnknownOutcome, withPinnedRollback } from '../base/unknown-outcome.js';
import { isBlocked, withheldLines } from './withheld-changes.js';
import { namespaceOf, positiveInteger, shareOf, timeOf } from '../base/words.js';

export interface PublishOptions extends PreflightFlags {
  readonly message?: string;
  readonly dryRun?: boolean;
  readonly wait?: string | true;
  readonly timeout?: string;
}

interface ReleaseOptions extends PublishOptions, RolloutOptions {
  readonly without?: readonly string[];
  readonly rollbackOnFailure?: boolean;
  readonly allowMissingKeys?: string;
  readonly includeAborted?: boolean;
}

interface RollbackOptions extends PublishOptions {
  readonly to?: string;
  readonly ifCurrent?: string;
}

/** The flags of {@link PublishOptions}. */
export function publishArguments(command: Command): Command {
  return preflightArguments(command)
    .option('-m, --message <text>', 'comment for the history and audit log')
    .option('--dry-run', 'show the changes without applying them')
    .option(
      '--wait [percentage]',
      'wait until this percentage of instances has applied the release and passed its handlers, resources, restart and health checks, such as 95%; at 100%, also until replaced resources have closed; without a value, until a rollout ends',
    )
    .option(
      '--timeout <duration>',
      'time limit for --wait, in seconds (60s) or minutes (2m) (default: 60s after the last restart; none for a rollout)',
    );
}

/** `conclave config release`: releases those of the namespaces that changed. Returns the exit code. */
export async function release(
  session: ConfigSession,
  refs: readonly string[],
  options: ReleaseOptions,
): Promise<number> {
  const { center, env } = session;
  const { message: comment = '', dryRun = false, without = [], rollbackOnFailure = false } = options;
  const { allowMissingKeys, includeAborted } = options;
  const plan = planOf(options);
  const target = plan === undefined ? targetOf(options) : undefined;
  if (rollbackOnFailure && target === undefined) {
    throw new UsageError('--rollback-on-failure requires --wait, such as --wait 95%; nothing was released');
  }
  if (without.length > 0 && refs.length > 1) {
    throw new UsageError('--without works with one namespace at a time; nothing was released');
  }
  const documents = refs.map((ref) => {
    const { app, namespace } = namespaceOf(ref, env);
    return { app, namespace, ...(without.length === 0 ? {} : { without }) };
  });
  await warnOfDependentRequests(session, documents);
  if (plan !== undefined)
    return startRollout(session, { env, documents, comment, dryRun, allowMissingKeys }, plan, options);
  await warnOfRollouts(session, documents);
  const preflight = preflightOptions(rollbackOnFailure ? { ...options, check: true } : options);
  const outcome = await withPreflight(session.terminal, preflight, (field) => {
    const request = { env, documents, comment, dryRun, allowMissingKeys, includeAborted, ...field };
    const retry = () => center.release({ ...request, skipUnchanged: true });
    return center.release(request).catch(onReason(['nothing-to-release', 'partly-unchanged'], retry));
  });
  reportPreflight(session.terminal, outcome, preflight);
  warnOfRelease(session, outcome);
  session.showLines([
    ...documentLines(outcome, dryRun ? 'would release' : 'released'),
    ...(outcome.skipped ?? []).map((name) => `unchanged  ${refText(name)} in '${env}': nothing to release`),
    ...withheldLines(outcome),
  ]);
  return conclude(session, outcome, target, rollbackOnFailure);
}

/** `conclave config rollback`: undoes the current release with its group. Returns the exit code. */
export async function rollback(
  session: ConfigSession,
  ref: string,
  options: RollbackOptions,
): Promise<number> {
  const { to, ifCurrent, message: comment = '', dryRun = false } = options;
  const target = targetOf(options);
  const preflight = preflightOptions(options);
  const name = namespaceOf(ref, session.env);
  const restored = to === undefined ? {} : { to: positiveInteger('--to', to) };
  const seenRelease =
    ifCurrent === undefined
      ? await currentRelease(session, name)
      : positiveInteger('--if-current', ifCurrent);
  const request = {
    ...name,
    ...restored,
    ...(seenRelease === undefined ? {} : { seenRelease }),
    comment,
    dryRun,
  };
  await warnOfDependentRequests(session, [request]);
  await warnOfRollouts(session, [request]);
  const outcome = await withPreflight(session.terminal, preflight, (field) =>
    session.center.rollback({ ...request, ...field }),
  ).catch((error: unknown) => {
    throw withPinnedRollback(error, request);
  });
  reportPreflight(session.terminal, outcome, preflight);
  session.showLines(rollbackLines(outcome, dryRun ? 'would roll back' : 'rolled back'));
  return conclude(session, outcome, target, false);
}

/** Undefined if the rollback is going to be rejected. Its own error then names what is missing. */
async function currentRelease({ center }: ConfigSession, name: NamespaceName): Promise<string | undefined> {
  try {
    return (await center.namespace(name)).current?.release;
  } catch (error) {
    if (error instanceof CenterError && error.code === 'forbidden') return undefined;
    throw error;
  }
}

export function targetOf({ wait, timeout }: PublishOptions): WaitTarget | undefined {
  if (wait === true)
    throw new UsageError('--wait needs a percentage, such as --wait 95%, except with --rollout or --gray');
  const timeoutMs = timeOf(timeout ?? '60s');
  return wait === undefined
    ? undefined
    : { fraction: shareOf(wait), timeoutMs, followsTurns: timeout === undefined };
}

/** Older centers reject unknown fields, so an option is sent only after a reason shows that the center has it. */
function onReason<T>(
  reasons: readonly FailureReason[],
  retry: () => Promise<T>,
): (error: unknown) => Promise<T> {
  return (error) => {
    if (error instanceof CenterError && reasons.some((reason) => reason === error.reason)) return retry();
    throw error;
  };
}

/**
 * Waits for the instances, prints the JSON result, and returns the exit code.
 *
 * @param reverted further namespaces, whose instances must return to the current release.
 */
export async function conclude(
  session: ConfigSession,
  outcome: ReleaseOutcome,
  target: WaitTarget | undefined,
  rollsBack: boolean,
  reverted: readonly NamespaceRef[] = [],
): Promise<number> {
  const result: { progress?: readonly Progress[]; rollback?: ReleaseOutcome } = {};
  try {
    if (isBlocked(outcome)) return exitCodes.blocked;
    const released = outcome.revision === undefined ? [] : outcome.documents;
    const documents = [...released, ...reverted.map((ref) => ({ ...ref, release: '0' }))];
    if (target === undefined || documents.length === 0) return exitCodes.done;
    const awaited = { env: outcome.env, documents };
    result.progress = await waitForInstances(session, awaited, target);
    const isApplied = result.progress.every((each) => hasApplied(each, target.fraction));
    // The previous value of a failed release is about to be needed again.
    const rotations = isApplied ? rotationsOf(awaited, result.progress) : [];
    session.showLines(
      result.progress.flatMap((each, at) => [...progressLines(each), ...rotationLines(rotations[at] ?? [])]),
    );
    const isDraining = target.fraction === 1 && rotations.flat().some(({ open }) => open > 0);
    if (isApplied) return isDraining ? exitCodes.notApplied : exitCodes.done;
    if (!rollsBack) {
      warnOfFailures(session, result.progress);
      return exitCodes.notApplied;
    }
    // The failure of a later release is no reason to undo this one.
    const failed = result.progress.filter(
      (each, at) => each.release === outcome.documents[at]?.release && !hasApplied(each, target.fraction),
    );
    const undone = await rollBackOwnRelease(session, failed);
    if (undone !== undefined) result.rollback = undone;
    session.showLines(
      undone
        ? rollbackLines(undone, 'rolled back')
        : ['not rolled back: a newer release has replaced this one'],
    );
    return exitCodes.notApplied;
  } finally {
    // A script needs the release numbers even when waiting or rolling back fails.
    session.show({ ...outcome, ...result }, () => []);
  }
}

function warnOfFailures({ terminal, env }: ConfigSession, progress: readonly Progress[]): void {
  for (const each of progress.filter(({ failed, missing }) => (failed ?? missing) !== undefined))
    terminal.tell(
      `warning: release ${each.release} stays current, so an instance that starts gets it too; correct it, or run \`conclave config rollback ${refText(each)} --env ${env} --if-current ${each.release}\``,
    );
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

export function documentLine(env: string, document: ReleasedDocument, verb: string): string {
  return `${verb}  ${refText(document)} in '${env}' as release ${document.release}, for ${counted(document.instances, 'instance')}`;
}

export function documentLines(
  { env, documents, effective, reach }: ReleaseOutcome,
  verb: string,
  linesMax?: number,
): readonly string[] {
  const own = documents.flatMap((document) => [
    documentLine(env, document, verb),
    ...changeLines(document.changes, linesMax),
    ...changedSettingLines(document.settings),
  ]);
  return [...own, ...effectiveLines({ documents, effective, reach }, linesMax)];
}

function rollbackLines(outcome: ReleaseOutcome, verb: string): readonly string[] {
  const { movedOn = [], skipped = [] } = outcome;
  return [
    ...documentLines(outcome, verb),
    ...movedOn.map((name) => `skipped  ${refText(name)}: it has a newer release, ${name.release}`),
    ...skipped.map(
      (name) => `skipped  ${refText(name)}: a first release cannot be rolled back; release corrected values`,
    ),
  ];
}
