import { type ConfigValue } from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { type ConnectionWarning } from '../../base/host.js';
import { type Connect, hostOf } from '../../client.js';
import { internal, namespaceName, type ProcessWiring } from '../../config/model/config-options.js';
import { filesIn } from '../../process/application-files.js';
import { joinInstance, sharedInstanceIn } from '../../process/instance-channel.js';
import { isReleased } from '../../process/marks.js';
import { planOf, type ProcessPlan, variableLookup } from '../../process/process-plan.js';
import { isTest, processFacts } from '../../process/process-role.js';
import { checkTestMode, isUrlIgnored, urlOf, whyNoUrl } from '../../process/process-url.js';
import { liveSource, type LiveSourceOption } from '../config-service/live-variables.js';
import { variableSourceOf } from '../config-service/variable-source.js';
import { memoryConnection, missingConnection } from './local-store.js';
import { type ConclaveModuleOptions } from './options.js';

/** The key of the store that replaces the network. */
export const connector = Symbol('connector');

export interface ProcessOptions extends ConclaveModuleOptions, LiveSourceOption {
  readonly [connector]?: Connect;
  readonly [internal]?: ProcessWiring;
}

type Warn = (code: ConnectionWarning['code'], message: string) => void;

/**
 * Completes the options of a connection that `CONCLAVE_URL` configures, by the role of this process.
 *
 * @param user a loader leaves the warnings to the connection.
 * @throws InvalidArgumentError (rejects).
 */
export async function withProcessOptions(
  given: ConclaveModuleOptions,
  user: 'connection' | 'loader',
): Promise<ProcessOptions> {
  if (!['fail', 'memory'].includes(given.localCoordination ?? 'fail'))
    throw new InvalidArgumentError("localCoordination: must be 'fail' or 'memory'");
  const warn: Warn = (code, message) => {
    if (user === 'connection') hostOf(given).warn({ code, message });
  };
  const usesUrl = (given.endpoints ?? given.clientFactory) === undefined;
  const options = withLiveVariables(given, usesUrl, warn);
  if (!usesUrl) return options;
  checkTestMode(processFacts());
  if (urlOf(process.env) === undefined) return withLocalValues(options, warn);
  const joined = await withSharedInstance(options, warn);
  if (!isTest(processFacts())) return joined;
  return { ...joined, [internal]: { ...joined[internal], localValue: ownVariables(options) } };
}

function withLiveVariables(options: ConclaveModuleOptions, usesUrl: boolean, warn: Warn): ProcessOptions {
  const { liveVariables: names = [], app, env = 'dev', environment = process.env } = options;
  const listed: unknown = names;
  if (
    !Array.isArray(listed) ||
    !listed.every((name) => typeof name === 'string' && /^[A-Za-z_]\w*$/.test(name))
  )
    throw new InvalidArgumentError(
      "liveVariables: must be a list of variable names, such as ['MAINTENANCE']",
    );
  if (names.length === 0 || app === undefined) return options;
  const source = variableSourceOf({ app, env }, usesUrl ? planFor(options) : undefined);
  const unknown = names.filter((name) => !source.permits(name));
  if (unknown.length > 0)
    warn(
      'variable-not-permitted',
      `liveVariables has ${unknown.join(', ')}, which no release may set; correct the name, or list it in .env.example or CONCLAVE_URL`,
    );
  const isLive = (path: string): boolean => names.includes(source.variableOf(path));
  const localValue = (name: string, path: string): string | undefined =>
    source.namespaces.includes(name) && isLive(path) && source.isOverridden(source.variableOf(path))
      ? environment[source.variableOf(path)]
      : undefined;
  return { ...options, [liveSource]: source, [internal]: { isLive, liveVariables: names, localValue } };
}

function withLocalValues(options: ConclaveModuleOptions, warn: Warn): ProcessOptions {
  const reason = whyNoUrl(process.env);
  if (options.start?.mode !== 'defaults' && !isUrlIgnored(processFacts()))
    throw new InvalidArgumentError(
      `endpoints: is missing, and ${reason}; pass endpoints, or set the variable to the output of \`conclave tokens create APP --url\` (the commands of \`conclave run\` and \`conclave lock\` inherit it only with --pass-credentials); to start on local values, pass start: { mode: 'defaults' }`,
    );
  const inMemory = options.localCoordination === 'memory';
  warn(
    'started-without-url',
    `${reason}, so the application uses local values and defaults; locks, elections and schedules ${inMemory ? 'are in memory, and exclude no other process' : 'fail'}`,
  );
  const {
    app = 'local',
    env = 'dev',
    keyPrefix,
    scope = keyPrefix ? 'global' : 'app',
    moduleValues,
  } = options;
  const variable = ownVariables({ ...options, app });
  return {
    ...options,
    ...{ app, env, scope, endpoints: [], cache: false, report: false },
    start: { mode: 'defaults', timeout: 0 },
    moduleValues: (path, namespace): ConfigValue | undefined =>
      moduleValues?.(path, namespace) ?? variable(namespaceName({ app }, namespace), path),
    [connector]: inMemory ? memoryConnection : missingConnection(reason),
  };
}

/** Returns the value that this process, and no preload, has given the variable of a path. */
function ownVariables(options: ConclaveModuleOptions): (name: string, path: string) => string | undefined {
  const variableOf = variableLookup(planFor(options));
  const { environment = process.env } = options;
  return (name, path) => {
    const variable = variableOf(name, path);
    const value = variable === undefined ? undefined : environment[variable];
    return value === undefined || isReleased(environment, variable ?? '') ? undefined : value;
  };
}

/** Undefined when the preload could not start. The module itself does not need the permitted names. */
function planFor({ app, env }: ConclaveModuleOptions): ProcessPlan | undefined {
  try {
    return planOf('preload', { url: urlOf(process.env), given: { app, env }, read: filesIn('.') });
  } catch {
    return undefined;
  }
}

/** Under `conclave run --pass-credentials`, the client gets that instance's gray releases, and reports through it. */
async function withSharedInstance(options: ProcessOptions, warn: Warn): Promise<ProcessOptions> {
  const shared = sharedInstanceIn(process.env);
  const { app, env = 'dev', instanceId, labels = {}, report = true } = options;
  if (shared === undefined || shared.app !== app || shared.env !== env || instanceId !== undefined)
    return options;
  const identity = { instanceId: shared.instanceId, labels: shared.labels };
  if (!report) return { ...options, ...identity };
  try {
    const link = await joinInstance(shared, options.liveVariables);
    if (Object.entries(labels).some(([name, value]) => shared.labels[name] !== value))
      warn('instance-not-shared', 'the option labels is ignored under conclave run; pass them with --label');
    return { ...options, ...identity, [internal]: { ...options[internal], link } };
  } catch (error) {
    warn(
      'instance-not-shared',
      `conclave run cannot be reached (${(error as Error).message}), so this process is a second instance; run it as the same user and with the same temporary folder`,
    );
    return options;
  }
}
