import {
  CenterError,
  type CreateRollback,
  type NamespaceName,
  type ReleaseOutcome,
  replacedSecrets,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type Command } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { namesText, pathName } from '../base/changes.js';
import { warnOfDependentRequests } from '../base/open-requests.js';
import { type ConfigSession } from '../base/session.js';
import { withPinnedRollback } from '../base/unknown-outcome.js';
import { namespaceOf, positiveInteger } from '../base/words.js';
import { warnOfConflicts } from '../editing/conflicts.js';
import { warnOfRelease } from '../reading/declared-command.js';
import { type PolicyFlags, policyFields, targetOf, withProductionDefaults } from './policy-flags.js';
import {
  preflightArguments,
  type PreflightFlags,
  preflightOptions,
  reportPreflight,
} from './preflight-flags.js';
import { documentLines, rollbackLines } from './release-lines.js';
import { planOf, type RolloutOptions, startRollout, warnOfRollouts } from './rollout-commands.js';
import { conclude } from './verdict-command.js';
import { withheldLines } from './withheld-changes.js';

export interface PublishOptions extends PreflightFlags, PolicyFlags {
  readonly message?: string;
  readonly dryRun?: boolean;
}

interface ReleaseOptions extends PublishOptions, RolloutOptions {
  readonly without?: readonly string[];
  readonly allowMissingKeys?: string;
  readonly includeAborted?: boolean;
  readonly includeOthers?: boolean;
}

interface RollbackOptions extends PublishOptions {
  readonly to?: string;
  readonly ifCurrent?: string;
  readonly keepSecrets?: boolean;
  readonly restoreSecrets?: boolean;
}

/** The flags of {@link PublishOptions}. */
export function publishArguments(command: Command): Command {
  return preflightArguments(command)
    .option('-m, --message <text>', 'comment for the history and audit log')
    .option('--dry-run', 'show the changes without applying them')
    .option(
      '--wait [percentage]',
      'wait until this percentage of instances has applied the release and passed its handlers, resources, restart and health checks, such as 95%; at 100%, also until replaced resources have closed; without a value, 100%, or until a rollout ends; in production, a release waits for its verdict by default',
    )
    .option(
      '--timeout <duration>',
      'deadline for the verdict, such as 2m; it also ends the bake (default: instances must apply the release within 60s of the last restart; none for a rollout)',
    );
}

/** `conclave config release`: releases those of the namespaces that changed. Returns the exit code. */
export async function release(
  session: ConfigSession,
  refs: readonly string[],
  flags: ReleaseOptions,
): Promise<number> {
  const { env } = session;
  const plan = planOf(flags);
  const options = await withProductionDefaults(session, flags);
  const { message: comment = '', dryRun = false, without = [], rollbackOnFailure = false } = options;
  const { allowMissingKeys, includeAborted, includeOthers } = options;
  const target = plan === undefined ? targetOf(options) : undefined;
  if (without.length > 0 && refs.length > 1) {
    throw new UsageError('--without works with one namespace at a time; nothing was released');
  }
  const documents = refs.map((ref) => {
    const { app, namespace } = namespaceOf(ref, env);
    return { app, namespace, ...(without.length === 0 ? {} : { without }) };
  });
  await warnOfDependentRequests(session, documents);
  if (plan !== undefined)
    return startRollout(
      session,
      { env, documents, comment, dryRun, allowMissingKeys, includeOthers },
      plan,
      options,
    );
  await warnOfRollouts(session, documents);
  const preflight = preflightOptions(rollbackOnFailure ? { ...options, check: true } : options);
  const request = { env, documents, comment, dryRun, allowMissingKeys, includeAborted, includeOthers };
  const outcome = await session.center.release({
    ...request,
    ...policyFields(options),
    // A config center of 0.6.0 lets a rejection block a release only with `block`.
    preflight: options.isProduction === true ? { ...preflight, block: true } : preflight,
    skipUnchanged: true,
  });
  reportPreflight(session.terminal, outcome, preflight, { isBrief: preflightOptions(options) === undefined });
  warnOfRelease(session, outcome);
  session.showLines([
    ...documentLines(outcome, dryRun ? 'would release' : 'released'),
    ...(outcome.skipped ?? []).map((name) => `unchanged  ${refText(name)} in '${env}': nothing to release`),
    ...withheldLines(outcome),
  ]);
  return conclude(session, outcome, dryRun ? undefined : target);
}

/** `conclave config rollback`: undoes the current release with its group. Returns the exit code. */
export async function rollback(
  session: ConfigSession,
  ref: string,
  options: RollbackOptions,
): Promise<number> {
  const { ifCurrent, message: comment = '', dryRun = false } = options;
  const target = targetOf(options);
  const preflight = preflightOptions(options);
  const name = namespaceOf(ref, session.env);
  const restored = restoredFields(options);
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
  const outcome = await session.center
    .rollback({ ...request, ...policyFields(options), preflight })
    .catch((error: unknown) => {
      throw withPinnedRollback(error, request);
    });
  reportPreflight(session.terminal, outcome, preflight);
  session.showLines(rollbackLines(outcome, dryRun ? 'would roll back' : 'rolled back'));
  warnOfRedo(session, outcome);
  if (restored.secrets === undefined) warnOfRestoredSecrets(session, outcome);
  if (!dryRun) await warnOfConflicts(session, outcome.documents);
  return conclude(session, outcome, dryRun ? undefined : target);
}

/** @throws UsageError for a choice of secrets without a target. */
function restoredFields({
  to,
  keepSecrets,
  restoreSecrets,
}: RollbackOptions): Pick<CreateRollback, 'to' | 'secrets'> {
  const secrets = keepSecrets === true ? 'keep' : restoreSecrets === true ? 'restore' : undefined;
  if (to !== undefined) return { to: positiveInteger('--to', to), secrets };
  if (secrets === undefined) return {};
  throw new UsageError(`--${secrets}-secrets needs --to; nothing was changed`);
}

function warnOfRedo({ terminal }: ConfigSession, { redo }: ReleaseOutcome): void {
  if (redo === undefined) return;
  terminal.tell(
    `warning: this brings back release ${redo.release}, which release ${redo.undoneBy} has undone`,
  );
}

function warnOfRestoredSecrets(
  { terminal }: ConfigSession,
  { documents, effective = [] }: ReleaseOutcome,
): void {
  const paths = replacedSecrets([...documents, ...effective]);
  if (paths.length === 0) return;
  terminal.tell(
    `warning: the rollback restores an earlier value of ${namesText(paths.map(pathName))}; a replaced secret may have been revoked, so check that it is still valid`,
  );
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
