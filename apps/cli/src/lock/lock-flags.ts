import { type ClientOptions } from '@conclave/client';
import { type ConnectionUrl, type ScopeKind } from '@conclave/config-model';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { UsageError } from '../exit-codes.js';
import { parseTimeout, parseTimeoutOrZero } from '../operator/arguments.js';
import { type Terminal } from '../terminal.js';

export interface LockFlags {
  /** Durations are in milliseconds. `true` waits without a limit. */
  readonly wait?: number | true;
  readonly ttl?: number;
  readonly grace?: number;
  readonly limit?: number;
  readonly scope?: ScopeKind;
  readonly migrateFrom?: ScopeKind;
  readonly env?: string;
  readonly app?: string;
  readonly keyPrefix?: string;
  readonly raw?: boolean;
  readonly passCredentials?: boolean;
}

const defaultTtlMs = 15_000;
const leastTtlMs = 2_000;
const scopes: readonly ScopeKind[] = ['app', 'env', 'global'];

export function addLockOptions(command: Command): Command {
  return command
    .option('--wait [duration]', 'wait for a busy lock, up to this long or without a limit', parseWait)
    .option('--ttl <duration>', 'time until the lock of a dead holder expires (default: 15s)', parseTimeout)
    .option(
      '--grace <duration>',
      'time between SIGTERM and SIGKILL when the lock is lost (default: a sixth of --ttl)',
      parseTimeout,
    )
    .option('--limit <count>', 'use a semaphore that admits this many holders; takes one name', parseLimit)
    .addOption(
      new Option(
        '--scope <scope>',
        'who shares the lock name; required with an app or environment (default: global)',
      ).choices(scopes),
    )
    .addOption(
      new Option('--migrate-from <scope>', 'also hold the lock in the scope that other clients still use')
        .choices(scopes)
        .conflicts('raw'),
    )
    .option('--env <env>', 'environment of the scope, or set CONCLAVE_ENV')
    .option('--app <app>', 'app of the scope')
    .option('--key-prefix <prefix>', "the SDK's keyPrefix, for a global name")
    .option('--raw', 'use the name verbatim, as `etcdctl lock` does; ignores scope and key prefix')
    .option('--pass-credentials', 'let the command inherit CONCLAVE_URL, for a nested conclave');
}

/** The SDK checks the maximum. */
function parseLimit(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a positive integer, such as 3.');
}

function parseWait(text: string): number | true {
  if (text === 'forever') return true;
  try {
    return parseTimeoutOrZero(text);
  } catch {
    throw new InvalidArgumentError('Expected 0, a duration up to 24h such as 30s, or forever.');
  }
}

/** @throws UsageError */
export function lockTimes({ ttl: ttlMs = defaultTtlMs, grace: graceMs = ttlMs / 6 }: LockFlags) {
  if (ttlMs < leastTtlMs) throw new UsageError('--ttl is too short; use at least 2s');
  // The grace period precedes the deadline. A longer one would begin before a healthy lease is renewed.
  if (graceMs > ttlMs / 4)
    throw new UsageError(
      `--grace can be at most a quarter of --ttl; shorten it, or pass --ttl ${Math.ceil(graceMs / 250)}s`,
    );
  return { ttlMs, graceMs };
}

/** The SDK options that determine the lock's keys. @throws UsageError */
export function namingOptions(
  flags: LockFlags,
  terminal: Terminal,
  url?: ConnectionUrl,
): Partial<ClientOptions> {
  const { keyPrefix, raw, migrateFrom, app = url?.app } = flags;
  const env = flags.env ?? url?.env ?? (terminal.environment['CONCLAVE_ENV'] || undefined);
  // As in the SDK, the URL's scope would move the names below a key prefix.
  const scope = flags.scope ?? (keyPrefix ? undefined : url?.scope);
  if (raw) return {};
  if (migrateFrom === (scope ?? 'global'))
    throw new UsageError(
      `--migrate-from ${migrateFrom} is already the lock's scope; pass the new scope with --scope`,
    );
  if (scope === undefined && (env ?? app) !== undefined)
    throw new UsageError(
      `the lock needs a scope, because the command has ${env === undefined ? `the app '${app}'` : `the environment '${env}'`}; for a new lock, pass --scope app; for one that is in use, keep its keys with --scope global, or move them with --scope app --migrate-from global`,
    );
  checkScope('--scope', scope, env, app);
  checkScope('--migrate-from', migrateFrom, env, app);
  const used = [scope ?? 'global', migrateFrom];
  const prefix = keyPrefix !== undefined && used.includes('global') ? { keyPrefix } : {};
  if (!env || !(used.includes('app') || used.includes('env'))) return prefix;
  // The SDK always requires an app, although the keys of an environment scope do not contain it.
  const config = { env, app: app || 'conclave-cli', cache: false, report: false } as const;
  return { ...prefix, scope: scope ?? 'global', ...(migrateFrom && { migrateFrom }), config };
}

function checkScope(flag: string, scope?: ScopeKind, env?: string, app?: string): void {
  if (scope === undefined || scope === 'global') return;
  if (!env) throw new UsageError(`${flag} ${scope} needs an environment; pass --env or set CONCLAVE_ENV`);
  if (scope === 'app' && !app) throw new UsageError(`${flag} app needs an app; pass --app`);
}
