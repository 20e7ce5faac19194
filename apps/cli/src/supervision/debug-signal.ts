import { setImmediate } from 'node:timers/promises';

/** Node.js handles the signal in another thread, which can open the debugger after the first check. */
const secondCheckMs = 1_000;

/**
 * Keeps SIGUSR1 from opening Node's debugger, in which any local user could run code with this process's
 * credentials. Log rotation sends that signal. Other listeners still receive it, and `--inspect` still works.
 */
export async function disableDebugSignal(): Promise<void> {
  process.on('SIGUSR1', () => undefined);
  const options = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ');
  if (!process.features.inspector || /--inspect(?:[-_](?:brk|wait))?(?![\w-])/.test(options)) return;
  // A signal that arrived while Node.js was starting has already opened the debugger.
  const inspector = await import('node:inspector');
  const close = async (): Promise<void> => {
    while (inspector.url() !== undefined) {
      inspector.close();
      // The same signal can open it again when the event loop next polls, which precedes the second immediate.
      await setImmediate();
      await setImmediate();
    }
  };
  await close();
  setTimeout(() => void close(), secondCheckMs).unref();
}
