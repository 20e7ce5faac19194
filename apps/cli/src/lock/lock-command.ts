import { type Command } from 'commander';
import { exitCodes, lockExitCodes, UsageError } from '../exit-codes.js';
import { reportFailure } from '../failure-report.js';
import { type DefineCommand } from '../operator/define-command.js';
import { exitCodeOf } from '../operator/failures.js';
import { type OperatorSession } from '../operator/session.js';
import { wordsAfterSeparator } from '../supervision/invocation.js';
import { type Launch } from '../supervision/messages.js';
import { adoptExitStatus, exitSignals, onSignals } from '../supervision/signals.js';
import { canSupervise, Supervisor } from '../supervision/supervisor.js';
import { acquireLock } from './acquire-lock.js';
import { addLockOptions, type LockFlags, lockTimes, namingOptions } from './lock-flags.js';
import { LockedCommand } from './locked-command.js';

const details = `
Several names, up to 32, are acquired all or none, with one token.
The command receives the fencing token in CONCLAVE_FENCING_TOKEN. If the lock is
lost, its whole session receives SIGTERM, then SIGKILL. CONCLAVE_URL supplies the
connection and the defaults for --scope, --env and --app.

Exit codes:
  the command's own status, or
  2    usage error
  75   the lock is busy; the command was not started
  76   the lock was lost
  125  conclave failed, for example because the store is unreachable
  126  the command is not executable
  127  the command was not found`;

interface Invocation {
  readonly names: readonly [string, ...string[]];
  readonly command: Launch['command'];
}

export function addLockCommand(program: Command, define: DefineCommand): void {
  let invocation: Invocation;
  const lock: Command = define(
    program,
    'lock <name> <command...>',
    'run a command while holding a lock',
    (session) => runLock(session, invocation, lock.opts<LockFlags>()),
    (terminal, url) => {
      invocation = parseInvocation(program, lock);
      return namingOptions(lock.opts<LockFlags>(), terminal, url);
    },
  );
  addLockOptions(lock).usage('[options] <name...> -- <command...>').addHelpText('after', details);
}

/** @throws UsageError */
function parseInvocation(program: Command, lock: Command): Invocation {
  if (!canSupervise)
    throw new UsageError('conclave lock needs POSIX process groups; on Windows, use WSL or the SDK');
  const command = wordsAfterSeparator(program);
  const [name, ...further] = lock.args.slice(0, Math.max(0, lock.args.length - (command?.length ?? 0)));
  // Without the separator, conclave would consume the command's flags, such as --user.
  if (command === undefined || name === undefined)
    throw new UsageError('put -- between the lock name and the command: conclave lock NAME -- COMMAND');
  const names = [name, ...further] as const;
  if (names.includes('')) throw new UsageError('the lock name is empty; pass a name');
  if (lock.opts<LockFlags>().limit !== undefined && new Set(names).size > 1)
    throw new UsageError('--limit takes one lock name; remove the flag or the other names');
  const [file, ...words] = command;
  if (!file) throw new UsageError('the command is empty; pass a command after --');
  return { names, command: [file, ...words] };
}

async function runLock(
  session: OperatorSession,
  { names, command }: Invocation,
  flags: LockFlags,
): Promise<number> {
  const { ttlMs, graceMs } = lockTimes(flags);
  const { limit, raw = false, passCredentials = false } = flags;
  const interruption = new AbortController();
  const { signal } = interruption;
  const restoreSignals = onSignals(exitSignals, (received) => interruption.abort(received));
  try {
    const { locks } = session.client;
    const options = { ttl: ttlMs, raw };
    const mutex =
      limit === undefined ? locks.mutex(names, options) : locks.semaphore(names[0], { ...options, limit });
    // Closing the session releases the lock, which happens only after this function returns.
    const lock = await acquireLock(session, mutex, flags.wait, signal);
    if (lock === undefined) return lockExitCodes.busy;
    const supervisor = await Supervisor.start();
    if (signal.aborted) supervisor.cancel();
    signal.throwIfAborted();
    const locked = new LockedCommand(session.terminal, mutex.name, lock, command);
    return await locked.run(supervisor, graceMs, passCredentials);
  } catch (error) {
    if (signal.aborted) return adoptExitStatus({ signal: signal.reason as NodeJS.Signals });
    return reportFailure(session.terminal, session.isJson, {
      lines: [`the command was not started: ${await session.explain(error)}`],
      exitCode: exitCodeOf(error) === exitCodes.usage ? exitCodes.usage : lockExitCodes.failed,
      cause: error,
    });
  } finally {
    restoreSignals();
  }
}
