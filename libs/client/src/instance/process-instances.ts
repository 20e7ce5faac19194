import { sdkVersion } from '../base/sdk-version.js';
import { type ConfigSettings } from '../config/model/config-options.js';
import { type Preloaded } from '../config/model/preloaded.js';
import { type ClientReport } from '../config/reporting/client-report.js';
import { Instance } from './instance.js';

/** The preload and the application often have two copies of one version: its ES modules and its CommonJS modules. */
const slot = Symbol.for(`@conclave/client/instances/${sdkVersion}`);
const holder = globalThis as { [slot]?: Set<Instance> };
/** Usually one. */
export const processInstances: Set<Instance> = (holder[slot] ??= new Set());

/** An application has a few clients, such as one per module. This many are created per request or per task. */
const leakClientsMin = 50;
/** The instance IDs whose leak has been reported. */
const leaking = new Set<string>();

/** Adds a client to its instance. That of the preload goes to the application's first client, whatever its options are. */
export function joinInstance(part: ClientReport): Instance {
  const { settings } = part;
  const { connection } = settings.wiring;
  const preloaded = sharedPreloadOf(settings);
  const [first] = preloaded === undefined ? [] : instancesOf(preloaded);
  const replaces = first?.writer.part.settings.wiring.role === 'preload' && first.state !== 'stopping';
  if (preloaded !== undefined && (first === undefined || replaces)) preloaded.reader = part.reader;
  if (replaces) {
    first.replacePreload(part);
    return first;
  }
  const key = connection && keyOf(settings);
  const known = processInstances.values().find(({ writer }) => keyOf(writer.part.settings) === key);
  const instance = known ?? new Instance(part, onClosed);
  known?.add(part);
  // A simulated client stands for a process of its own.
  if (connection !== undefined || preloaded !== undefined) processInstances.add(instance);
  if (connection !== undefined) warnOfLeak(settings);
  return instance;
}

export function instancesOf(preloaded: Preloaded): readonly Instance[] {
  return [...processInstances].filter(({ writer }) => writer.part.settings.preloaded === preloaded);
}

/** A signal stops every application of the process. */
export function stopApplications(): void {
  for (const { parts } of processInstances) for (const { context } of parts) context.phase.stop();
}

function onClosed(instance: Instance): void {
  const { preloaded, wiring } = instance.writer.part.settings;
  processInstances.delete(instance);
  if (preloaded?.version === sdkVersion && wiring.role !== 'preload') preloaded.onInstanceClosed();
}

function sharedPreloadOf({ preloaded, warn }: ConfigSettings): Preloaded | undefined {
  if (preloaded === undefined || preloaded.version === sdkVersion) return preloaded;
  warn({
    code: 'report-failed',
    message:
      'the preload has another version than this client, so the process is two instances; load @conclave/client/register from the same installation as the application',
  });
  return undefined;
}

function idOf({ wiring, env, app, traits }: ConfigSettings): string {
  return JSON.stringify([wiring.connection, env, app, traits.instanceId]);
}

/** Clients with other labels or another address can get other gray releases. */
function keyOf(settings: ConfigSettings): string {
  const { labels, address } = settings.traits;
  return JSON.stringify([idOf(settings), Object.entries(labels).sort(), address, settings.wrapper?.socket]);
}

function warnOfLeak(settings: ConfigSettings): void {
  const id = idOf(settings);
  if (leaking.has(id)) return;
  const same = [...processInstances].filter(({ writer }) => idOf(writer.part.settings) === id);
  const open = same.flatMap(({ parts }) => parts).length;
  if (open < leakClientsMin) return;
  leaking.add(id);
  settings.warn({
    code: 'too-many-clients',
    message: `this process has ${open} open clients for the instance '${settings.traits.instanceId}' of the app '${settings.app}', each with its own connection and watches; call createClient() once and reuse the client, or call close() on each client after use`,
  });
}
