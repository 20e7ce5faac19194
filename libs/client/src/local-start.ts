import { InvalidArgumentError } from './base/errors.js';
import { type Host } from './base/host.js';
import { type ClientOptions, type Connect } from './client.js';
import { internal, type InternalConfigOptions, namespaceName } from './config/model/config-options.js';
import { preloadPlanOf } from './live-variables.js';
import { memoryConnection, missingConnection } from './local-store.js';
import { isReleased } from './process/marks.js';
import { variableLookup } from './process/process-plan.js';
import { isTest, processFacts } from './process/process-role.js';
import { checkTestMode, isUrlIgnored, isWrappedDeployment, urlOf, whyNoUrl } from './process/process-url.js';
import { missingEndpointsMessage } from './url-options.js';

/** The options that replace the given ones, and the store that replaces the network. */
export interface LocalStart {
  readonly client: Required<Pick<ClientOptions, 'endpoints' | 'scope'>>;
  readonly config: InternalConfigOptions;
  readonly connect: Connect;
}

/**
 * Lets a client without endpoints and without a URL run on local values, if it has chosen that or is in a test.
 * Undefined for a client that has a store.
 *
 * @throws InvalidArgumentError
 */
export function localStartOf(options: ClientOptions, warn: Host['warn']): LocalStart | undefined {
  const {
    localCoordination = 'fail',
    keyPrefix,
    scope = keyPrefix ? 'global' : 'app',
    config = {},
  } = options;
  if (!['fail', 'memory'].includes(localCoordination))
    throw new InvalidArgumentError("localCoordination: must be 'fail' or 'memory'");
  if (options.endpoints !== undefined) return undefined;
  checkTestMode(processFacts());
  if (urlOf(process.env) !== undefined) return undefined;
  const reason = whyNoUrl(process.env);
  if (config.start?.mode !== 'defaults' && !isUrlIgnored(processFacts()))
    throw new InvalidArgumentError(
      `${missingEndpointsMessage()}; to start on local values, pass start: { mode: 'defaults' }, which createClient takes in config`,
    );
  const inMemory = localCoordination === 'memory';
  warn({
    code: 'started-without-url',
    message: `${reason}, so the application uses local values and defaults; locks, elections and schedules ${inMemory ? 'are in memory, and exclude no other process' : 'fail'}`,
  });
  const { app = 'local', env = 'dev', moduleValues, start } = config;
  const variable = ownVariables({ ...config, app });
  return {
    client: { endpoints: [], scope },
    config: {
      ...{ app, env, cache: false, report: false },
      start: { ...start, mode: 'defaults', timeout: 0 },
      // Without an app of its own, the application has no namespace that its variables could follow.
      ...(config.app === undefined && { liveVariables: [] }),
      moduleValues: (path, namespace) =>
        moduleValues?.(path, namespace) ?? variable(namespaceName({ app }, namespace), path),
      [internal]: { usesUrl: true },
    },
    connect: inMemory ? memoryConnection : missingConnection(reason),
  };
}

/** In a test that uses `CONCLAVE_URL`, the variables that the test has set take precedence over releases. */
export function withTestVariables(config: InternalConfigOptions): InternalConfigOptions {
  const wiring = config[internal];
  if (wiring?.usesUrl !== true || wiring.role === 'preload') return config;
  const facts = processFacts();
  if (!isTest(facts) || isWrappedDeployment(facts)) return config;
  return { ...config, [internal]: { ...wiring, localValue: ownVariables(config) } };
}

/** Returns the value that this process, and no preload, has given the variable of a path. */
function ownVariables(config: InternalConfigOptions): (name: string, path: string) => string | undefined {
  const variableOf = variableLookup(preloadPlanOf(config));
  const { environment = process.env } = config;
  return (name, path) => {
    const variable = variableOf(name, path);
    const value = variable === undefined ? undefined : environment[variable];
    return value === undefined || isReleased(environment, variable ?? '') ? undefined : value;
  };
}
