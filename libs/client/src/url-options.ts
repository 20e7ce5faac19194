import { appKeyFor, type ConnectionUrl, type ScopeKind } from '@conclave/config-model';
import { randomUUID } from 'node:crypto';
import { isObservable, type Observable } from 'rxjs';
import { InvalidArgumentError } from './base/errors.js';
import { testTransport, type TransportFactory } from './base/transport.js';
import { type ConfigOptions, internal, type InternalConfigOptions } from './config/model/config-options.js';
import { currentPreloaded } from './config/model/preloaded.js';
import { urlOf, whyNoUrl } from './process/process-url.js';
import { credentialsIn, environment } from './remote/auth/credentials.js';
import { fromUrl, type NetworkOptions, type RemoteOptions } from './remote/remote-network.js';
import { thisProcess } from './process/this-process.js';

/** The options that `CONCLAVE_URL` supplies, or that decide whether it does. */
interface GivenOptions extends Pick<NetworkOptions, 'endpoints' | 'auth'> {
  readonly scope?: ScopeKind;
  readonly keyPrefix?: string;
  readonly transport?: TransportFactory;
  readonly config?: Partial<ConfigOptions>;
}

interface ResolvedOptions extends Pick<RemoteOptions, 'endpoints' | 'auth' | 'defaultCa' | typeof fromUrl> {
  readonly scope?: ScopeKind;
  readonly config: ConfigOptions | undefined;
}

function isTestTransport(transport: TransportFactory | undefined): boolean {
  return transport !== undefined && testTransport in transport;
}

/**
 * The `CONCLAVE_URL` of a client. Explicit endpoints disable all of it, so that its credentials never reach
 * another cluster.
 *
 * @throws InvalidArgumentError
 */
export function connectionUrlOf({ endpoints }: Pick<GivenOptions, 'endpoints'>): ConnectionUrl | undefined {
  return endpoints === undefined ? urlOf(environment()) : undefined;
}

/** A key prefix applies only to global names, which the URL's scope would move. So such a client chooses its own. */
export function scopeOptionOf(given: GivenOptions, url: ConnectionUrl | undefined): { scope?: ScopeKind } {
  const scope = given.scope ?? (given.keyPrefix ? undefined : url?.scope);
  return scope === undefined ? {} : { scope };
}

export function missingEndpointsMessage(): string {
  return `endpoints: is missing, and ${whyNoUrl(environment())}; pass endpoints, or set the variable to the output of \`conclave tokens create APP --url\` (the commands of \`conclave run\` and \`conclave lock\` inherit it only with --pass-credentials)`;
}

/** Completes the given options from `CONCLAVE_URL`. @throws InvalidArgumentError */
export function resolveOptions(given: GivenOptions): ResolvedOptions {
  const url = connectionUrlOf(given);
  const endpoints = given.endpoints ?? url?.endpoints;
  if (endpoints === undefined) throw new InvalidArgumentError(missingEndpointsMessage());
  const auth = given.auth ?? (url?.token === undefined ? undefined : credentialsIn(url.token));
  const config = configOf(given.config, url);
  if (config !== undefined && config.env === undefined && !isTestTransport(given.transport))
    throw new InvalidArgumentError(
      `env: is missing for the app '${config.app}'; pass it next to app${url === undefined ? '' : ', or add env=NAME to CONCLAVE_URL'}. An application that was deployed without it runs in 'dev'`,
    );
  return {
    endpoints,
    ...(url === undefined ? {} : { [fromUrl]: true }),
    ...(auth === undefined ? {} : { auth }),
    ...(url && { defaultCa: url.ca?.join('\n') }),
    ...scopeOptionOf(given, url),
    config: withPreloaded(url === undefined ? config : withUrl(config), endpoints),
  };
}

/** Lets a client share its report with the others of this process, and keep the last release that it has run. */
export function inThisProcess(
  { config: given, endpoints }: ResolvedOptions,
  username: string | undefined,
): InternalConfigOptions | undefined {
  const config: InternalConfigOptions | undefined = given;
  if (config === undefined) return undefined;
  const connection = JSON.stringify([
    isObservable(endpoints) ? idOf(endpoints) : endpoints.toSorted(),
    username,
  ]);
  const process = config.start?.up === 'manual' ? thisProcess() : undefined;
  return { ...config, [internal]: { process, ...config[internal], connection } };
}

const observableIds = new WeakMap<Observable<unknown>, string>();

/** Two Observables may lead to different clusters. The ID is random, because all copies of the SDK compare it. */
function idOf(endpoints$: Observable<unknown>): string {
  const id = observableIds.get(endpoints$) ?? randomUUID();
  observableIds.set(endpoints$, id);
  return id;
}

function configOf(given: GivenOptions['config'], url: ConnectionUrl | undefined): ConfigOptions | undefined {
  const app = given?.app ?? url?.app;
  if (app === undefined) {
    if (given === undefined) return undefined;
    throw new InvalidArgumentError('config.app: is missing; pass it, or use a CONCLAVE_URL with an app');
  }
  const env = given?.env ?? url?.env;
  const appKey = given?.appKey ?? (url && appKeyFor(url, { app, env }));
  return {
    ...given,
    app,
    ...(env === undefined ? {} : { env }),
    ...(appKey === undefined ? {} : { appKey }),
  };
}

/** The URL also determines the names of live variables, and whether the client can join `conclave run`. */
function withUrl(config: InternalConfigOptions | undefined): InternalConfigOptions | undefined {
  return config && { ...config, [internal]: { ...config[internal], usesUrl: true } };
}

/**
 * A client of the preload's app, environment and cluster shares its startup values and its report. It then reads the
 * preloaded namespaces, so it needs their key even if explicit endpoints have disabled the URL.
 */
function withPreloaded(
  config: InternalConfigOptions | undefined,
  endpoints: ResolvedOptions['endpoints'],
): InternalConfigOptions | undefined {
  const preloaded = currentPreloaded();
  if (config === undefined || preloaded?.app !== config.app || preloaded.env !== (config.env ?? 'dev'))
    return config;
  const address = (endpoint: string): string => endpoint.replace(/^\w+:\/\/|\/$/g, '');
  const known = preloaded.endpoints.map(address);
  const isSameCluster =
    !Array.isArray(endpoints) || (endpoints as string[]).some((one) => known.includes(address(one)));
  if (!isSameCluster) return config;
  const appKey = config.appKey ?? preloaded.appKey?.();
  return {
    ...config,
    ...(appKey === undefined ? {} : { appKey }),
    [internal]: { ...config[internal], preloaded },
  };
}
