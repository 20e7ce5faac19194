import { abortable, settledWithin } from '../base/cancellation.js';
import { durationMs } from '../base/duration.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type Clock, nodeRuntime } from '../base/runtime.js';
import { internalsOf } from '../config/config-internals.js';
import { type Configs } from '../config/configs.js';
import { defaultTimeout } from '../config/resources/live-resource.js';
import { type BuildContext, type Resource, type ResourceOptions } from '../config/resources/resource.js';
import { type ConfigRef } from '../config/serving/config-ref.js';
import { type DatabaseLogin } from './database-login.js';
import { type Identity, type LoginPool } from './login-pool.js';
import { type Permissions, lostPermissions } from './permissions.js';
import { type PoolDriver, type Query } from './pool-driver.js';

/** The argument of `verify`: one connection with the new credentials, which is closed afterwards. */
export interface LoginCheck extends BuildContext {
  /** Runs a statement, and resolves to its rows. */
  readonly query: Query;
}

/** The options of all pools that follow a config class. */
export interface LoginOptions extends Pick<
  ResourceOptions<object, unknown>,
  'drain' | 'timeout' | 'preflight'
> {
  /** Tests whether the credentials can do the application's work. It fails by throwing or by returning false. */
  readonly verify?: (check: LoginCheck) => unknown;
}

export const loginOptionNames = { drain: true, timeout: true, preflight: true, verify: true } as const;

/** @throws InvalidArgumentError */
export function checkVerify(feature: string, verify: unknown): void {
  if (verify !== undefined && typeof verify !== 'function')
    throw new InvalidArgumentError(
      `${feature}: verify must be a function, such as ({ query }) => query('SELECT 1 FROM orders')`,
    );
}

/** What a data source knows of its application. */
export interface Workload<Connection> {
  /** Undefined while the tables are unknown. */
  readonly permissions: () => ((query: Query) => Promise<Permissions>) | undefined;
  readonly hasWritten: () => boolean;
  readonly onLend: (connection: Connection) => void;
  readonly onSwitch: (identity: Identity) => void;
}

export interface PoolSource<Connection> {
  readonly config: Configs;
  readonly ref: ConfigRef<DatabaseLogin>;
  readonly options: LoginOptions & Pick<ResourceOptions<DatabaseLogin, unknown>, 'name' | 'keys'>;
  readonly driver: PoolDriver<Connection>;
  readonly workload?: Workload<Connection>;
}

/** Starts the resource whose objects are the pools of each login. */
export async function openPools<Connection>(
  source: PoolSource<Connection>,
  pools: {
    readonly create: (login: DatabaseLogin) => LoginPool<Connection>;
    readonly onSwitch: (pool: LoginPool<Connection>) => void;
  },
): Promise<Resource<LoginPool<Connection>>> {
  const { config, ref, workload } = source;
  const internals = internalsOf(config);
  let active: (() => LoginPool<Connection>) | undefined;
  const options: ResourceOptions<DatabaseLogin, LoginPool<Connection>> = {
    ...source.options,
    create: pools.create,
    verify: (next, context) => {
      const previous = active?.();
      // A release during the start is built before the resource is known here.
      active ??= () => next;
      return verify({ ...source, next, previous, clock: internals?.clock ?? nodeRuntime.clock }, context);
    },
    dispose: ({ pool }) => pool.end(),
  };
  const onSwitch = (pool: LoginPool<Connection>): readonly string[] | undefined => {
    pools.onSwitch(pool);
    workload?.onSwitch(pool.identity!);
    return pool.missing;
  };
  // Its owner closes it, because an application can still run queries after the client has closed.
  const resource = await (internals?.resources.add(ref, options, { outlivesClient: true, onSwitch }) ??
    config.resource(ref, options));
  active = () => resource.current;
  return resource;
}

interface Succession<Connection> extends PoolSource<Connection> {
  readonly next: LoginPool<Connection>;
  readonly previous: LoginPool<Connection> | undefined;
  readonly clock: Clock;
}

async function verify<Connection>(
  succession: Succession<Connection>,
  context: BuildContext,
): Promise<unknown> {
  const { next, previous, driver, options } = succession;
  const result = await next.probe(context.signal, async (query) => {
    [next.identity] = await query<Identity>(driver.identitySql);
    return options.verify?.({ ...context, query });
  });
  if (
    options.verify === undefined &&
    previous !== undefined &&
    (previous.identity?.login !== next.identity?.login || previous.expected !== undefined)
  )
    next.missing = await compare({ ...succession, previous }, context.signal);
  return result;
}

/**
 * Resolves to undefined if the new user has every permission of the old one, and to an empty list if that is unknown.
 *
 * @throws MissingPermissionsError (rejects)
 */
async function compare<Connection>(
  { next, previous, workload, options, clock }: Succession<Connection> & { readonly previous: object },
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const read = workload?.permissions();
  if (workload === undefined || read === undefined) return [];
  const stop = new AbortController();
  let found: readonly Permissions[] | undefined;
  const reading = Promise.all([previous, next].map((pool) => pool.probe(stop.signal, read)));
  // The old server or login may be gone, which must not use up the time of the build.
  const limitMs = durationMs(options.timeout ?? defaultTimeout, 'timeout') / 2;
  await settledWithin(
    clock,
    limitMs,
    abortable(reading, signal).then((both) => (found = both)),
  );
  stop.abort();
  next.expected = previous.expected ?? found?.[0];
  if (found === undefined || next.expected === undefined) return [];
  const lost = lostPermissions(next.expected, found[1], workload.hasWritten());
  if (lost.length > 0) return lost;
  next.expected = undefined;
  return undefined;
}
