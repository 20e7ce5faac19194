import { execFile } from 'node:child_process';
import { type Logger } from '../engine/platform/logger.js';

/**
 * The time limit for a notification. It is longer than systemd takes to read one, because the program waits
 * for that.
 */
const timeoutMs = 10_000;

/**
 * Reports the state of the member to systemd, for units of `Type=notify`. systemd ends such a unit if it does
 * not report that it is ready. Node cannot send datagrams to Unix sockets, so systemd's own program is used.
 * It exists on every machine with systemd.
 *
 * Invariant: all notifications but the last arrive in the order in which they were sent.
 */
export class ServiceManager {
  private last: Promise<void> = Promise.resolve();

  /** @param socket the value of `NOTIFY_SOCKET`, which systemd only sets for such units. */
  constructor(
    private readonly socket: string | undefined,
    private readonly logger: Logger,
  ) {}

  ready(): void {
    if (this.socket === undefined) return;
    this.tell('READY=1');
    if (process.getuid?.() === 0) return;
    this.logger.info('notified systemd of readiness; a non-root member needs this setting', {
      'in the unit': 'NotifyAccess=all',
    });
  }

  /**
   * Reports that the certificates are being read again. `ready` reports the end. Units of
   * `Type=notify-reload` wait for both.
   */
  reloading(): void {
    this.tell('RELOADING=1', `MONOTONIC_USEC=${process.hrtime.bigint() / 1_000n}`);
  }

  reloaded(): void {
    this.tell('READY=1');
  }

  /** Sent without waiting for earlier notifications, because the process may end soon. */
  stopping(): void {
    if (this.socket !== undefined) void this.send(['STOPPING=1']);
  }

  private tell(...variables: readonly string[]): void {
    if (this.socket !== undefined) this.last = this.last.then(() => this.send(variables));
  }

  /**
   * Runs systemd's program. As root it can send in the name of its parent. Otherwise systemd looks up the
   * sender, so the program must stay until the message was read.
   */
  private send(variables: readonly string[]): Promise<void> {
    const words = process.getuid?.() === 0 ? ['--no-block', ...variables] : variables;
    return new Promise((resolve) => {
      const child = execFile('systemd-notify', words, { timeout: timeoutMs }, (error) => {
        if (error !== null) this.failed(error);
        resolve();
      });
      child.unref();
    });
  }

  private failed(error: Error): void {
    this.logger.warn('cannot notify systemd; set Type=exec in the unit', {
      error: error.message,
    });
  }
}
