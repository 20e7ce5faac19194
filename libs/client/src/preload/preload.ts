import { type ConnectionUrl } from '@conclave/config-model';
import { setImmediate } from 'node:timers/promises';
import { isConclaveError } from '../base/errors.js';
import { type ClientWarning } from '../base/host.js';
import { createClient } from '../client.js';
import { setPreloaded } from '../config/preloaded.js';
import { connectionUrlOf } from '../url-options.js';
import { firstDocuments, processVariables, startTimeout, warn } from './application.js';
import { PreloadedInstance } from './instance.js';
import { removeInherited } from './marks.js';

type Role = 'instance' | 'job';

/** An unreachable store must not delay an exit. The report then expires by itself. */
const closeMs = 1_000;

/** Fills `process.env`, or ends the process: without its configuration, the application would run on defaults. */
export async function preload(role: Role): Promise<void> {
  try {
    const url = connectionUrlOf({});
    if (url === undefined)
      warn('CONCLAVE_URL is not set, so no variables were loaded; set it, or set CONCLAVE_PRELOAD=off');
    else await load(url, role);
  } catch (error) {
    if (!isConclaveError(error)) throw error;
    process.stderr.write(`conclave: the application was not started: ${error.message}\n`);
    process.exit(1);
  }
}

async function load(url: ConnectionUrl, role: Role): Promise<void> {
  const schema = process.env['CONCLAVE_SCHEMA'] || undefined;
  const variables = processVariables(url, removeInherited(process.env) ?? process.cwd(), schema);
  const close = (): Promise<void> => client.close({ drain: closeMs });
  let keepAtExit = (): void => undefined;
  const instance = new PreloadedInstance(variables, {
    schema,
    replaced: () => keepAtExit(),
    close: () => void close(),
  });
  setPreloaded(instance);
  const { app, env } = variables.plan;
  const early: ClientWarning[] = [];
  let onWarning = (warning: ClientWarning): void => void early.push(warning);
  const client = createClient({
    onWarning: (warning) => onWarning(warning),
    config: { app, env, start: { timeout: startTimeout() } },
  });
  try {
    const documents = await firstDocuments(client, variables.plan).finally(() => variables.checkSchema());
    await variables.apply(documents);
    if ([...documents.values()].some(({ freshness }) => freshness.kind === 'live'))
      await instance.saveCache();
  } catch (error) {
    await close();
    throw error;
  }
  // After a failed start, the error says the same as these.
  onWarning = ({ message }) => warn(message);
  early.forEach(onWarning);
  if (role === 'instance') return void (keepAtExit = closeAtExit(close));
  setPreloaded(undefined);
  await close();
}

/** A report that is left behind looks like a crash. The result ends this behavior. */
function closeAtExit(close: () => Promise<void>): () => void {
  // The extra turn of the event loop delivers a signal that the application has just repeated.
  const onIdle = (): void => void close().then(() => setImmediate());
  const onTerminate = (): void => {
    // Any listener disables the default, so the signal is repeated unless the application handles it.
    const isHandled = process.listenerCount('SIGTERM') > 0;
    // Nest's shutdown hooks end by repeating it too, which must not interrupt the closing.
    if (isHandled) process.nextTick(() => process.prependOnceListener('SIGTERM', onTerminate));
    void close().then(() => isHandled || process.kill(process.pid, 'SIGTERM'));
  };
  process.once('beforeExit', onIdle);
  // This one is removed before the others run. Some of them exit only if they are the last listener.
  process.prependOnceListener('SIGTERM', onTerminate);
  return () => void process.off('beforeExit', onIdle).off('SIGTERM', onTerminate);
}
