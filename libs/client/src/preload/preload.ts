import { appKeyFor, type ConnectionUrl, variableNaming } from '@conclave/config-model';
import { InvalidArgumentError, isConclaveError } from '../base/errors.js';
import { type ClientWarning } from '../base/host.js';
import { type CacheStore } from '../cache/cache-store.js';
import { fileCache } from '../cache/file-cache.js';
import { saveAtExit } from '../cache/save-at-exit.js';
import { assembleClient } from '../client.js';
import { internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { isPrintedByPreload, setPreloaded } from '../config/model/preloaded.js';
import { instancesOf } from '../instance/process-instances.js';
import { filesIn } from '../process/application-files.js';
import { removeInherited, stopIgnoringUrl } from '../process/marks.js';
import { planOf } from '../process/process-plan.js';
import { needsUrl, processFacts } from '../process/process-role.js';
import { checkTestMode, urlOf } from '../process/process-url.js';
import { thisProcess } from '../process/this-process.js';
import {
  firstDocuments,
  print,
  printTo,
  processVariables,
  setting,
  startTimeout,
  warn,
} from './application.js';
import { closeAtExit } from './exit.js';
import { PreloadedInstance } from './instance.js';
import { beginLoading } from './loading.js';
import { type Pm2Worker } from './pm2.js';
import { Rejections } from './rejections.js';
import { type Variables } from './variables.js';
import { nodeRuntime } from '../base/runtime.js';
import { resolveOptions } from '../url-options.js';

export interface PreloadedProcess {
  readonly role: 'instance' | 'tool';
  /** True for `node -e`. */
  readonly isInline: boolean;
  readonly pm2: Pm2Worker | undefined;
}

/** An unreachable store must not delay an exit. The report then expires by itself. */
const closeMs = 1_000;
/** Inline code is usually a probe, so it becomes an instance only if it runs this long. */
const probeMs = 3_000;
/** A process that has closed its clients usually exits, or opens another one. */
const resumeMs = 2_000;
/** The longest timer. */
const neverMs = 2 ** 31 - 1;

/** Fills `process.env`, or ends the process: without its configuration, the application would run on defaults. */
export async function preload(facts: PreloadedProcess): Promise<void> {
  stopIgnoringUrl(process.env);
  printTo(facts.pm2?.log);
  try {
    checkTestMode(processFacts());
    const url = urlOf(process.env);
    if (url !== undefined) await load(url, variablesFor(url, facts), facts);
    else if (needsUrl(processFacts()))
      throw new InvalidArgumentError(
        'CONCLAVE_URL is not set; set it, or set CONCLAVE_PRELOAD=off to start on local values',
      );
  } catch (error) {
    if (!isConclaveError(error)) throw error;
    print(`the application was not started: ${error.message}`);
    process.exit(1);
  }
  printTo(undefined);
}

function variablesFor(url: ConnectionUrl, { pm2 }: PreloadedProcess): Variables {
  const root = removeInherited(process.env) ?? process.cwd();
  const plan = planOf('preload', { url, read: filesIn(root) });
  const naming = plan.variables && variableNaming(plan.variables);
  // They would count as local overrides, but belong to another application.
  for (const name of pm2?.foreign ?? []) if (naming?.permits(name)) Reflect.deleteProperty(process.env, name);
  return processVariables(plan, root, setting('CONCLAVE_SCHEMA'));
}

async function load(
  url: ConnectionUrl,
  variables: Variables,
  { role, isInline }: PreloadedProcess,
): Promise<void> {
  const { app, env } = variables.plan;
  const { hold, printWarnings } = heldWarnings();
  const onWarning = (warning: ClientWarning): void => {
    if (isPrintedByPreload(warning)) return;
    if (warning.code === 'auth-not-enabled') instance.hasWarnedOfAuth = true;
    hold(warning);
  };
  const cache = fileCache({ onWarning });
  const rejections = new Rejections(cache, ['rejected', env, app]);
  await rejections.load();
  process.once('exit', () => rejections.saveAtExit());
  const close = (): Promise<void> => client.close({ drain: closeMs });
  let isExiting = (): boolean => true;
  const resume = (): void => {
    if (isExiting() || instancesOf(instance).length > 0) return;
    // Without a cache, because it cannot know which releases the application's classes reject.
    client = assembleClient({ onWarning, ...connection, config: { ...connection.config, cache: false } });
    client.config.status$.subscribe().unsubscribe();
  };
  const instance = new PreloadedInstance(variables, {
    schema: setting('CONCLAVE_SCHEMA'),
    appKey: () => appKeyFor(url, { app, env }),
    rejections,
    loading: role === 'instance' ? beginLoading() : undefined,
    quietMs: role === 'tool' ? neverMs : isInline ? probeMs : 0,
    abandoned: () => nodeRuntime.clock.setTimer(resumeMs, resume),
    close: () => void close(),
  });
  setPreloaded(instance);
  const start = { timeout: startTimeout() };
  const identity = role === 'instance' && !isInline ? thisProcess() : undefined;
  const wiring = { role: 'preload', process: identity } as const;
  const config: InternalConfigOptions = { app, env, cache, start, [internal]: wiring };
  // The application may remove the URL from its environment.
  const connection = resolveOptions({ config });
  let client = assembleClient({ onWarning, config });
  try {
    const documents = await firstDocuments(client, variables.plan).finally(() => variables.checkSchema());
    await variables.apply(documents);
    // The application may exit at once, as a migration does, and the next start may meet an outage.
    if ([...documents.values()].some(({ freshness }) => freshness.kind === 'live'))
      await instance.reader?.saveCache();
  } catch (error) {
    printWarnings('cache-unusable');
    await close();
    throw error;
  }
  printWarnings();
  if (role === 'instance') {
    const signalled = confirmOnSuccess(cache, instance);
    isExiting = closeAtExit({ close, signalled });
    return;
  }
  // A client in a known tool, such as a migration's, reports the locks that it holds.
  if (setting('CONCLAVE_PRELOAD') === 'tool') instance.isTool = true;
  else setPreloaded(undefined);
  await close();
}

/**
 * A short-lived process has run with its release if it exits with 0. The result cancels that, because a start that
 * hangs can exit so at a signal too.
 */
function confirmOnSuccess(cache: CacheStore, instance: PreloadedInstance): () => void {
  const onExit = (code: number): void => {
    if (Number(code) === 0)
      for (const [id, state] of instance.reader?.finish() ?? []) saveAtExit(cache, id, state);
  };
  process.once('exit', onExit);
  return () => void process.off('exit', onExit);
}

/** Holds warnings back until the start has succeeded. Its error repeats them, except why a cache was not used. */
function heldWarnings(): {
  readonly hold: (warning: ClientWarning) => void;
  readonly printWarnings: (only?: ClientWarning['code']) => void;
} {
  let held: ClientWarning[] | undefined = [];
  return {
    hold: (warning) => void (held?.push(warning) ?? warn(warning.message)),
    printWarnings: (only) => {
      for (const { code, message } of held ?? []) if (code === (only ?? code)) warn(message);
      if (only === undefined) held = undefined;
    },
  };
}
