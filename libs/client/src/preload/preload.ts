import { type ConnectionUrl } from '@conclave/config-model';
import { ConfigInvalidError, isConclaveError } from '../base/errors.js';
import { type ClientWarning } from '../base/host.js';
import { nodeRuntime } from '../base/runtime.js';
import { fileCache } from '../cache/file-cache.js';
import { createClient } from '../client.js';
import { setPreloaded } from '../config/model/preloaded.js';
import { connectionUrlOf } from '../url-options.js';
import { firstDocuments, processVariables, setting, startTimeout, warn } from './application.js';
import { PreloadedInstance } from './instance.js';
import { removeInherited } from './marks.js';
import { Rejections } from './rejections.js';
import { type Documents, type Variables } from './variables.js';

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
  const schema = setting('CONCLAVE_SCHEMA');
  const variables = processVariables(url, removeInherited(process.env) ?? process.cwd(), schema);
  const { app, env } = variables.plan;
  const { onWarning, printWarnings } = heldWarnings();
  const cache = fileCache({ onWarning });
  const rejections = new Rejections(cache, ['rejected', env, app]);
  await rejections.load();
  const close = (): Promise<void> => client.close({ drain: closeMs });
  let keepAtExit = (): void => undefined;
  const instance = new PreloadedInstance(variables, {
    schema,
    rejections,
    replaced: () => keepAtExit(),
    close: () => void close(),
  });
  setPreloaded(instance);
  const client = createClient({ onWarning, config: { app, env, cache, start: { timeout: startTimeout() } } });
  try {
    const documents = await firstDocuments(client, variables.plan).finally(() => variables.checkSchema());
    await checkCached(variables, documents);
    await variables.apply(documents);
    if ([...documents.values()].some(({ freshness }) => freshness.kind === 'live'))
      await instance.saveCache();
  } catch (error) {
    await close();
    throw error;
  }
  printWarnings();
  if (role === 'instance') return void (keepAtExit = closeAtExit(close));
  setPreloaded(undefined);
  await close();
}

/**
 * A process without the schema may have written the cache, so the fallback for a rejected release can be invalid too.
 * The application would then fail with a message that quotes its secrets.
 */
async function checkCached(variables: Variables, documents: Documents): Promise<void> {
  if ([...documents.values()].every(({ freshness }) => freshness.kind !== 'cached')) return;
  const violations = await variables.validate(documents);
  if (violations.length === 0) return;
  const remedy = 'the cache has no valid release either, so roll back or release valid values';
  throw new ConfigInvalidError(variables.plan.namespaces.join(', '), 0n, [...violations, remedy]);
}

/** Holds warnings back until the start has succeeded. Otherwise its error says the same. */
function heldWarnings(): {
  readonly onWarning: (warning: ClientWarning) => void;
  readonly printWarnings: () => void;
} {
  let held: string[] | undefined = [];
  return {
    onWarning: ({ message }) => void (held?.push(message) ?? warn(message)),
    printWarnings: () => {
      for (const message of held ?? []) warn(message);
      held = undefined;
    },
  };
}

/** A report that is left behind looks like a crash. The result ends this behavior. */
function closeAtExit(close: () => Promise<void>): () => void {
  // The extra turn of the event loop delivers a signal that the application has just repeated.
  const onIdle = (): void => void close().then(() => nodeRuntime.clock.setTimer(5, () => undefined, true));
  const onTerminate = (signal: NodeJS.Signals): void => {
    // Any listener disables the default, so the signal is repeated unless the application handles it.
    const isHandled = process.listenerCount(signal) > 0;
    // Nest's shutdown hooks end by repeating it too, which must not interrupt the closing.
    if (isHandled) process.nextTick(() => process.prependOnceListener(signal, onTerminate));
    void close().then(() => isHandled || process.kill(process.pid, signal));
  };
  process.once('beforeExit', onIdle);
  // These are removed before the others run. Some of them exit only if they are the last listener.
  process.prependOnceListener('SIGTERM', onTerminate).prependOnceListener('SIGINT', onTerminate);
  return () => void process.off('beforeExit', onIdle).off('SIGTERM', onTerminate).off('SIGINT', onTerminate);
}
