import { CenterError, type CreateRollback } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { type Command } from 'commander';
import { commandLine } from './words.js';

/** Commands whose response has the only copy of a secret, and the command that deletes what they create. */
const secretOwners: Readonly<Partial<Record<string, string>>> = {
  'tokens create': 'conclave tokens delete',
  'webhook add': 'conclave config webhook delete',
};

/** An unknown outcome with a command that is safe whether or not the write was applied. */
class RetryableOutcomeError extends CenterError {
  constructor(
    cause: CenterError,
    readonly nextStep: string,
  ) {
    super({ code: cause.code, message: cause.message }, { cause });
  }
}

export function isUnknownOutcome(error: unknown): error is CenterError {
  return error instanceof CenterError && error.code === 'unknown-outcome';
}

/** Adds a pinned command to an unknown outcome, because a plain rerun would undo a rollback that was applied. */
export function withPinnedRollback(error: unknown, rollback: CreateRollback): unknown {
  const { env, to, secrets, seenRelease } = rollback;
  if (!isUnknownOutcome(error) || seenRelease === undefined) return error;
  const target =
    to === undefined ? [] : ['--to', to, ...(secrets === undefined ? [] : [`--${secrets}-secrets`])];
  const pins = [...target, '--if-current', seenRelease];
  const command = commandLine(['config', 'rollback', refText(rollback), '--env', env, ...pins]);
  return new RetryableOutcomeError(
    error,
    `to retry safely (it exits with 3 if release ${seenRelease} is no longer current), run: ${command}`,
  );
}

/** After an unknown outcome of `command`, names a command that is safe to run next. */
export function nextStepLines(error: unknown, command: Command): readonly string[] {
  if (error instanceof RetryableOutcomeError) return [error.nextStep];
  if (!isUnknownOutcome(error)) return [];
  // Its error already says to run it again, which skips the documents that were saved.
  if (pathOf(command) === 'import') return [];
  const check = checkOf(command);
  const lines = [
    check === undefined
      ? 'to check, open the audit log in the console'
      : `to check, run: ${commandLine(check)}`,
  ];
  const deletion = secretOwners[pathOf(command)];
  if (deletion === undefined) return lines;
  return [...lines, `if it exists, its secret is lost; delete it with \`${deletion}\`, and create another`];
}

/** A command that changes nothing and shows the effect of `command`. */
function checkOf(command: Command): readonly string[] | undefined {
  const path = pathOf(command);
  const [first = ''] = command.args;
  const { env = '', to = '' } = command.opts<{ env?: string; to?: string }>();
  const inEnv = ['--env', env];
  const isRollout = ['rollout', 'gray'].some((flag) => command.getOptionValue(flag) !== undefined);
  const checks: readonly (readonly [RegExp, readonly string[]])[] = [
    [/^tokens /, ['tokens', 'list']],
    [/^locks .*-prefix$/, ['locks', 'prefixes']],
    [/^locks /, ['locks', 'list', first, ...inEnv]],
    [/^jobs /, ['jobs', 'list', first, ...inEnv]],
    [/^elections /, ['elections', 'list', first, ...inEnv]],
    [/^(release|rollback)$/, ['config', ...(isRollout ? ['rollout', 'list'] : ['history', first]), ...inEnv]],
    [/^restore$/, ['config', 'timeline', first, ...inEnv]],
    [/^(set|edit|extend|discard|override remove)$/, ['config', 'diff', first, ...inEnv]],
    [/^promote$/, ['config', 'diff', first, '--env', to]],
    [/^try$/, ['config', 'instances', ...inEnv]],
    [/^links$/, ['config', 'links', ...inEnv]],
    [/^rollout /, ['config', 'rollout', 'status', first, ...inEnv]],
    [/^approval (en|dis)able$/, ['config', 'approval', 'list', '--env', first]],
    [/^approval review$/, ['config', 'approval', 'list', ...inEnv]],
    [/^approval /, ['config', 'approval', 'show', first, ...inEnv]],
    [/^(env|app|namespace) (delete|restore)$/, ['config', 'deleted']],
    [/^(env|app) /, ['config', path.slice(0, path.indexOf(' ')), 'list']],
    [/^namespace /, ['config', 'namespace', 'list']],
    [/^secret encrypt$/, ['config', 'diff', first, ...inEnv]],
    [/^keys /, ['config', 'keys', 'list', first, ...inEnv]],
    [/^keyring /, ['config', 'keyring', 'status']],
    [/^user /, ['config', 'user', 'list']],
    [/^sso /, ['config', 'sso', 'show']],
    [/^pipeline /, ['config', 'pipeline', 'list']],
    [/^session /, ['config', 'session', 'list']],
    [/^webhook /, ['config', 'webhook', 'list']],
  ];
  return checks.find(([pattern]) => pattern.test(path))?.[1];
}

/** Such as `release` or `tokens create`. */
function pathOf(command: Command): string {
  const group = command.parent?.name() ?? 'config';
  return group === 'config' ? command.name() : `${group} ${command.name()}`;
}
