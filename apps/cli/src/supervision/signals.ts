import { constants } from 'node:os';
import { type ExitStatus } from './messages.js';

/** The signals that request a process to exit. */
export const exitSignals: readonly NodeJS.Signals[] = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'];

export const forwardedSignals: readonly NodeJS.Signals[] = [...exitSignals, 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'];

/** Replaces the default action of the signals until the returned function is called. */
export function onSignals(
  signals: readonly NodeJS.Signals[],
  listener: (signal: NodeJS.Signals) => void,
): () => void {
  for (const signal of signals) process.on(signal, listener);
  return () => signals.forEach((signal) => process.off(signal, listener));
}

/**
 * Returns the exit code that a shell would report. After SIGHUP, SIGINT or SIGTERM, this process also dies of
 * that signal when it exits: only then does a shell abort its script, and systemd record a clean stop.
 */
export function adoptExitStatus(status: ExitStatus): number {
  if ('code' in status) return status.code;
  const { signal } = status;
  // SIGQUIT would dump this process's core.
  if (exitSignals.includes(signal) && signal !== 'SIGQUIT')
    process.once('exit', () => process.kill(process.pid, signal));
  return 128 + constants.signals[signal];
}
