const listeners = new Set<() => void>();

function notify(exitCode: number): void {
  if (exitCode === 0) for (const listener of [...listeners]) listener();
}

/**
 * Calls the listener whenever the process has run out of work and is about to exit with code 0. The result removes
 * it. All clients share one process listener, because Node.js warns of more than ten.
 */
export function onProcessIdle(listener: () => void): () => void {
  if (listeners.size === 0) process.on('beforeExit', notify);
  listeners.add(listener);
  return () => {
    if (listeners.delete(listener) && listeners.size === 0) process.off('beforeExit', notify);
  };
}
