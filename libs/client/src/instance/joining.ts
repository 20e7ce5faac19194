import { accessSync, constants } from 'node:fs';
import { BehaviorSubject } from 'rxjs';
import { type Host } from '../base/host.js';
import { type Decisions } from '../base/shared-report.js';
import { internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { sharedInstanceIn } from '../process/instance-channel.js';

/**
 * Under `conclave run --pass-credentials`, a client of the wrapper's app and environment gets that instance's gray
 * releases, and reports through it.
 *
 * @throws InvalidArgumentError under an unsupported version of the wrapper.
 */
export function withWrapper(
  config: InternalConfigOptions,
  hasOwnCredentials: boolean,
  warn: Host['warn'],
): InternalConfigOptions {
  const { app, env, instanceId, labels = {}, liveVariables = [], start, report } = config;
  const { role, usesUrl } = config[internal] ?? {};
  const shared = usesUrl === true && role !== 'preload' ? sharedInstanceIn(process.env) : undefined;
  if (shared?.app !== app || shared.env !== env || instanceId !== undefined) return config;
  const notShared = (message: string): void => warn({ code: 'instance-not-shared', message });
  const hasOwnLabels = Object.entries(labels).some(([name, value]) => shared.labels[name] !== value);
  const joinsAtOnce = role === 'module' || start?.up === 'manual' || liveVariables.length > 0;
  // A Nest module stands for the whole application, so the wrapper must learn from it when that is up.
  if (role === undefined && (hasOwnLabels || hasOwnCredentials)) {
    if (joinsAtOnce && report !== false)
      notShared(
        'this client has its own labels or credentials, so it is a second instance, and conclave run knows neither its start nor its live variables; pass labels with --label, and credentials in CONCLAVE_URL',
      );
    return config;
  }
  // That wrapper would count the command as up as soon as this client has joined, and restart the next instance.
  if (role === undefined && start?.up !== 'manual' && shared.readsAssumesUp !== true) {
    if (joinsAtOnce && report !== false)
      notShared(
        'this version of conclave run does not know the live variables of createClient, so this client is a second instance; upgrade the CLI',
      );
    return config;
  }
  const identified = { ...config, instanceId: shared.instanceId, labels: shared.labels };
  if (report === false) return identified;
  try {
    accessSync(shared.socket, constants.W_OK);
  } catch (error) {
    notShared(
      `conclave run cannot be reached (${(error as Error).message}), so this process is a second instance; run it as the same user and with the same temporary folder`,
    );
    return config;
  }
  if (hasOwnLabels) notShared('the option labels is ignored under conclave run; pass them with --label');
  const wrapper = {
    ...shared,
    joinsAtOnce,
    decisions$: new BehaviorSubject<Decisions | undefined>(undefined),
  };
  return { ...identified, [internal]: { ...config[internal], wrapper } };
}
