import { type Command } from 'commander';
import { exitCodes, lockExitCodes, UsageError } from '../exit-codes.js';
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
The command receives the fencing token in CONCLAVE_FENCING_TOKEN. If the lock is
lost, its process group receives SIGTERM, then SIGKILL. CONCLAVE_URL supplies the
connection and the defaults for --scope, --env and --app.

Exit codes:
  the command's own status, or
  2    usage error
  75   the lock is busy; the command was not started
  76   the lock was lost
  125  conclave failed, for example because the store is unreachable
  126  the command is not executable
  127  the command was not found`;

export function addLockCommand(program: Command, define: DefineCommand): void {
  const lock: Command = define(
    program,
    'lock <name> <command...>',
    'run a command while holding a lock',
    runLock,
    (terminal, url) => {
      checkInvocation(program, lock);
      return namingOptions(lock.opts<LockFlags>(), terminal, url);
    },
  );
  addLockOptions(lock).usage('[options] <name> -- <command...>').addHelpText('after', details);
}

/** @throws UsageError */
function checkInvocation(program: Command, lock: Command): void {
  if (!canSupervise)
    throw new UsageError('conclave lock needs POSIX process groups; on Windows, use WSL or the SDK');
  const [name, ...command] = lock.args;
  // Without the separator, conclave would consume the command's flags, such as --user.
  if (wordsAfterSeparator(program)?.length !== command.length)
    throw new UsageError('put -- between the lock name and the command: conclave lock NAME -- COMMAND');
  if (name === '') throw new UsageError('the lock name is empty; pass a name');
  if (command[0] === '') throw new UsageError('the command is empty; pass a command after --');
}

async function runLock(
  session: OperatorSession,
  name: string,
  command: Launch['command'],
  flags: LockFlags,
): Promise<number> {
  const { ttlMs, graceMs } = lockTimes(flags);
  const interruption = new AbortController();
  const { signal } = interruption;
  const restoreSignals = onSignals(exitSignals, (received) => interruption.abort(received));
  try {
    const mutex = session.client.locks.mutex(name, { ttl: ttlMs, raw: flags.raw ?? false });
    // Closing the session releases the lock, which happens only after this function returns.
    const lock = await acquireLock(session, mutex, flags.wait, signal);
    if (lock === undefined) return lockExitCodes.busy;
    const supervisor = await Supervisor.start();
    if (signal.aborted) supervisor.cancel();
    signal.throwIfAborted();
    return await new LockedCommand(session.terminal, name, lock, command).run(supervisor, graceMs);
  } catch (error) {
    if (signal.aborted) return adoptExitStatus({ signal: signal.reason as NodeJS.Signals });
    session.terminal.tell(`the command was not started: ${await session.explain(error)}`);
    return exitCodeOf(error) === exitCodes.usage ? exitCodes.usage : lockExitCodes.failed;
  } finally {
    restoreSignals();
  }
}
