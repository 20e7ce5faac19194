import { type ModulesContainer } from '@nestjs/core';
import { pauseWithoutStalls } from '../../base/cancellation.js';
import { durationMs } from '../../base/duration.js';
import { ConfigUnavailableError, InvalidArgumentError } from '../../base/errors.js';
import { type Clock, nodeRuntime } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { checkOptionNames } from '../../base/unknown-options.js';
import { type ClientOptions, type ConclaveClient, assembleClient } from '../../client.js';
import { stepsOf } from '../../base/application-phase.js';
import { internalsOf } from '../../config/config-internals.js';
import { type ConfigOptions, internal, isUpManual } from '../../config/model/config-options.js';
import { configNames } from '../../option-names.js';
import { thisProcess } from '../../process/this-process.js';
import { connectionUrlOf, scopeOptionOf } from '../../url-options.js';
import { FollowedNamespaces } from '../config-service/followed-namespaces.js';
import { meteredTelemetry } from '../metrics/metrics-options.js';
import { watchForSlowStart } from './slow-start.js';
import { type Connections } from './connections.js';
import { toLog } from './logger.js';
import { moduleNames } from './option-checks.js';
import { type ConclaveModuleOptions } from './options.js';
import { connector, type ProcessOptions, withProcessOptions } from './process-options.js';
import { hasSeveralConnections, isStandIn, namespaceClassesOf, replacementOf } from './registrations.js';
import { defaultConnection } from './tokens.js';

export function clockOf(options: ConclaveModuleOptions): Clock {
  return options.clock ?? nodeRuntime.clock;
}

/**
 * Makes the client of a connection and adds it to the connections of the application.
 *
 * @throws InvalidArgumentError for options that cannot work; ConfigUnavailableError when the store must be
 * reached and is not.
 */
export async function startedClient(
  connections: Connections,
  given: ConclaveModuleOptions,
  modules: ModulesContainer,
): Promise<ConclaveClient> {
  const name = given.name ?? defaultConnection;
  const replacement = replacementOf(modules, name);
  if (replacement === undefined) return start(given, connections, modules);
  const shared = connections.replaced(name);
  if (isStandIn(given) && hasSeveralConnections(modules, name)) return shared.client;
  const client = await start(await replacement(given), connections, modules);
  shared.resolve(client);
  return client;
}

async function start(
  given: ConclaveModuleOptions,
  connections: Connections,
  modules: ModulesContainer,
): Promise<ConclaveClient> {
  const telemetry = meteredTelemetry(given.telemetry, given.metrics);
  const completed: ConclaveModuleOptions = {
    ...given,
    ...(telemetry === undefined ? {} : { telemetry }),
    ...(telemetry?.logger === undefined ? { onWarning: given.onWarning ?? toLog } : {}),
    moduleValues: given.moduleValues ?? ((path) => connections.configs.applicationValue(path)),
  };
  checkModuleOptions(withUrlIdentity(completed));
  const options = withProcessOptions(withUrlIdentity(completed), 'connection');
  const client = clientOf(options);
  connections.add(options.name ?? defaultConnection, client, options);
  const phase = stepsOf(client)?.phase;
  if (phase !== undefined) {
    phase.runsJobs = options.background !== false;
    connections.lifecycle.lead(phase, isUpManual(given.start));
  }
  if (connections.all().length === 1)
    watchForSlowStart(clockOf(options), connections.lifecycle, phase ?? connections.lifecycle.application);
  if (options.start?.mode === 'require-live') await reached(client, options, connections);
  try {
    connections.beginStart(options.name);
    connections.values.variables.follow(client, options);
    await new FollowedNamespaces(connections.values, client, options).start(
      namespaceClassesOf(modules, options.name),
    );
    await internalsOf(client.config)?.checkOverrideFile();
  } catch (error) {
    await connections.abandon();
    throw error;
  }
  return client;
}

/** @throws InvalidArgumentError for options that cannot work. */
export function clientOf(options: ProcessOptions): ConclaveClient {
  const wired: ProcessOptions = {
    ...options,
    [internal]: { role: 'module', ...options[internal], process: thisProcess() },
  };
  return options.clientFactory?.(options) ?? assembleClient(clientOptionsOf(wired), options[connector]);
}

function checkModuleOptions(options: ConclaveModuleOptions): void {
  if (typeof (options.background ?? true) !== 'boolean')
    throw new InvalidArgumentError(
      "background: must be true or false; compare a variable, as in process.env.ROLE !== 'web'",
    );
  // Without an `app`, the client's own `config` option is passed on and takes effect.
  const names = options.app === undefined ? { ...moduleNames, config: configNames } : moduleNames;
  checkOptionNames('ConclaveModule', options, names, {
    connection: "use 'name' to name this connection",
    config: "pass its options at the top level, such as { app: 'shop' }",
  });
}

/**
 * Converts the options of a connection into those of the client, where the options of the configuration are
 * under `config`.
 */
export function clientOptionsOf(
  options: ProcessOptions,
): ClientOptions & { readonly config?: ConfigOptions } {
  const {
    name: _name,
    isGlobal: _isGlobal,
    shutdown: _shutdown,
    background: _background,
    configService: _configService,
    elections: _elections,
    scopes: _scopes,
    metrics: _metrics,
    [connector]: _connector,
    [internal]: wiring,
    ...rest
  }: ProcessOptions = withUrlIdentity(options);
  const { app, env, instanceId, labels, address, build, clientFactory: _clientFactory, ...others } = rest;
  const {
    appKey,
    secretKeys,
    liveVariables,
    restartOnly,
    restartsApplication,
    reportLocalValues,
    countRequests,
    ...unkeyed
  } = others;
  const { start, cache, overrideFile, moduleValues, environment, report, holdRelease, files, ...client } =
    unkeyed;
  const identity = defined({ env, instanceId, labels, address });
  if (app === undefined) {
    const [first] = Object.keys(identity);
    if (first === undefined) return client;
    throw new InvalidArgumentError(
      `the option ${first} requires an app: also pass the option app to ConclaveModule`,
    );
  }
  const reading = defined({
    start,
    cache,
    overrideFile,
    moduleValues,
    environment,
    report,
    reportLocalValues,
    countRequests,
    holdRelease,
    files,
    build,
    appKey,
    secretKeys,
    liveVariables,
    restartOnly,
    restartsApplication,
  });
  const config: ConfigOptions = { app, ...identity, ...reading, ...(wiring && { [internal]: wiring }) };
  return { ...client, config };
}

/**
 * Adds the app, environment and scope of `CONCLAVE_URL`, which decorators and health checks read from the options.
 * The credentials stay out of them, because providers can inject and log options.
 */
export function withUrlIdentity(given: ConclaveModuleOptions): ConclaveModuleOptions {
  const url = connectionUrlOf(given);
  const app = given.app ?? url?.app;
  const identity = app === undefined ? {} : defined({ app, env: given.env ?? url?.env });
  return { ...given, ...identity, ...scopeOptionOf(given, url) };
}

/** Removes members whose value is undefined, because the client would refuse them. */
function defined<T extends object>(members: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  const present = Object.entries(members).filter(([, value]) => value !== undefined);
  return Object.fromEntries(present) as { [K in keyof T]?: Exclude<T[K], undefined> };
}

async function reached(
  client: ConclaveClient,
  options: ConclaveModuleOptions,
  connections: Connections,
): Promise<void> {
  const limitMs = durationMs(options.start?.timeout ?? '5s', 'start.timeout');
  const ready = client.ready().then(
    () => true,
    () => false,
  );
  const waiting = new Stop();
  const limit = pauseWithoutStalls(clockOf(options), limitMs, waiting).catch(() => undefined);
  const isReady = await Promise.race([ready, limit.then(() => false)]);
  waiting.abort();
  if (isReady) return;
  await connections.abandon();
  throw new ConfigUnavailableError(
    `the store could not be reached within ${limitMs} ms, and start.mode is require-live`,
  );
}
