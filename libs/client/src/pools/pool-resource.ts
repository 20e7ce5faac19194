import { durationMs } from '../base/duration.js';
import { InvalidArgumentError } from '../base/errors.js';
import { nodeRuntime } from '../base/runtime.js';
import { internalsOf } from '../config/config-internals.js';
import { type Configs } from '../config/configs.js';
import { defaultTimeout, type OnSwitch } from '../config/resources/live-resource.js';
import { type BuildContext, type Resource, type ResourceOptions } from '../config/resources/resource.js';
import { type ConfigRef } from '../config/serving/config-ref.js';
import { CurrentLogin, doubtOf } from './current-login.js';
import { type DatabaseLogin } from './database-login.js';
import { LoginComparison, type Needs } from './login-comparison.js';
import { type Identity, type LoginPool } from './login-pool.js';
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
export interface Workload<Connection> extends Needs {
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
  const { config, ref, workload, driver } = source;
  const { name, timeout = defaultTimeout, verify } = source.options;
  const internals = internalsOf(config);
  const clock = internals?.clock ?? nodeRuntime.clock;
  const comparison = new LoginComparison<Connection>({
    clock,
    // A slow comparison must not use up the time of the build.
    limitMs: durationMs(timeout, `${name} timeout`) / 2,
    hasVerify: verify !== undefined,
    needs: workload,
    rowSecurity: driver.rowSecurity,
  });
  const changed = (): void => internals?.resources.noteChange();
  const current = new CurrentLogin({ name, clock, comparison, work: internals?.work, changed });
  const options: ResourceOptions<DatabaseLogin, LoginPool<Connection>> = {
    ...source.options,
    create: pools.create,
    verify: async (next, context) => {
      const result = await checkLogin(source, next, context);
      if (current.pool === undefined) current.switchTo(next);
      else await comparison.compare(current.pool, next, context.signal);
      return result;
    },
    dispose: (login) => {
      if (login === current.pool) current.stop();
      return login.pool.end();
    },
  };
  const onSwitch: OnSwitch<LoginPool<Connection>> = (pool) => {
    current.switchTo(pool);
    pools.onSwitch(pool);
    workload?.onSwitch(pool.identity!);
    return () => doubtOf(pool);
  };
  // Its owner closes it, because an application can still run queries after the client has closed.
  return (
    internals?.resources.add(ref, options, { outlivesClient: true, onSwitch }) ??
    config.resource(ref, options)
  );
}

function checkLogin<Connection>(
  { driver, options }: PoolSource<Connection>,
  pool: LoginPool<Connection>,
  context: BuildContext,
): Promise<unknown> {
  return pool.probe(context.signal, async (query, connection) => {
    [pool.identity] = await query<Identity>(driver.identitySql);
    pool.target = JSON.stringify([driver.addressOf(connection), pool.identity]);
    return options.verify?.({ ...context, query });
  });
}
