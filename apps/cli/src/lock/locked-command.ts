import { type LockHandle, type LossReason } from '@conclave/client';
import { lockExitCodes } from '../exit-codes.js';
import { reportNotExecuted } from '../supervision/invocation.js';
import { type Launch, type Outcome } from '../supervision/messages.js';
import { adoptExitStatus, forwardedSignals, onSignals } from '../supervision/signals.js';
import { monotonicNow } from '../supervision/stop-schedule.js';
import { type Supervisor } from '../supervision/supervisor.js';
import { type Terminal } from '../terminal.js';

const notRenewed =
  'its lease was not renewed in time (the store was unreachable, or this process was paused)';

const lossCauses: Readonly<Record<LossReason, string>> = {
  'lease-expired-local': notRenewed,
  'lease-expired-server': 'its lease expired',
  revoked: 'its lease was revoked',
  'key-deleted': 'its key was deleted, for example by a force release',
  'store-replaced': 'the store was replaced',
  'clock-jump': 'the system clock jumped, or the machine was suspended',
  closed: 'the connection was closed',
};

/** A command that runs while a lock is held. */
export class LockedCommand {
  private loss: LossReason | undefined;

  constructor(
    private readonly terminal: Terminal,
    private readonly name: string,
    private readonly lock: LockHandle,
    private readonly command: Launch['command'],
  ) {}

  /** Returns the exit code after the command's session has exited. */
  async run(supervisor: Supervisor, graceMs: number, passCredentials: boolean): Promise<number> {
    const { terminal, lock, name, command } = this;
    const stopForwarding = onSignals(forwardedSignals, (signal) => supervisor.signal(signal));
    // Ctrl+Z would pause the renewals, but not the command.
    const allowSuspending = onSignals(['SIGTSTP'], () =>
      terminal.tell(`cannot suspend while holding lock '${name}'; press Ctrl+C to interrupt the command`),
    );
    const environment = this.environment(passCredentials);
    const launch = { command, graceMs, environment, deadline: this.deadline() };
    const running = supervisor.run(launch, (sessionId) =>
      terminal.tell(
        `the command exited, but its session ${sessionId} is still running; holding lock '${name}' until it exits`,
      ),
    );
    const following = lock.validity$.subscribe((validity) => {
      if (validity.kind === 'held') supervisor.extend(this.deadline());
      if (validity.kind !== 'lost') return;
      this.loss = validity.reason;
      supervisor.stop();
    });
    const outcome = await running;
    // Without a session to stop, the best protection is to leave the lock to its TTL.
    if (outcome.kind === 'unknown') process.exit(this.conclude(outcome));
    following.unsubscribe();
    stopForwarding();
    allowSuspending();
    return this.conclude(outcome);
  }

  /** The clock is read first, so a pause between the two readings can only shorten the time. */
  private deadline(): number {
    return monotonicNow() + this.lock.remainingMs();
  }

  private environment(passCredentials: boolean): Launch['environment'] {
    const { token, clusterId } = this.lock.fence();
    const { CONCLAVE_URL: url, ...inherited } = this.terminal.environment;
    return {
      ...inherited,
      ...(passCredentials && { CONCLAVE_URL: url }),
      CONCLAVE_FENCING_TOKEN: String(token),
      CONCLAVE_CLUSTER_ID: String(clusterId),
      CONCLAVE_LOCK_NAME: this.lock.names[0],
      CONCLAVE_LOCK_NAMES: this.lock.names.join('\n'),
      CONCLAVE_LOCK_KEY: this.lock.key,
    };
  }

  private conclude(outcome: Outcome): number {
    const check = "check the command's effects before you retry";
    switch (outcome.kind) {
      case 'exited':
        // The watchdog has confirmed that the session exited before the local deadline.
        if (this.loss === undefined || this.loss === 'lease-expired-local')
          return adoptExitStatus(outcome.status);
        return this.lost(`the command exited before it could be stopped; ${check}`);
      case 'stopped':
        return this.lost(`the command was stopped; ${check}`);
      case 'too-late':
        return this.lost('the command was not started; retry, or raise --ttl');
      case 'not-executed':
        return reportNotExecuted(this.terminal, this.command, outcome.code);
      case 'watchdog-died':
        return this.fail(
          lockExitCodes.failed,
          `the watchdog process died; the command was stopped; ${check}`,
        );
      case 'unknown':
        return this.fail(
          lockExitCodes.failed,
          'the watchdog process died while starting the command; stop the command if it is running; the lock expires after --ttl',
        );
    }
  }

  private lost(consequence: string): number {
    const cause = lossCauses[this.loss ?? 'lease-expired-local'];
    return this.fail(lockExitCodes.lost, `lock '${this.name}' was lost: ${cause}; ${consequence}`);
  }

  private fail(exitCode: number, message: string): number {
    this.terminal.tell(message);
    return exitCode;
  }
}
