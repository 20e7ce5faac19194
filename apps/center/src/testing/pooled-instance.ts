import { configClass, type ConfigOptions, type Configs, type Resource } from '@conclave/client';
import { type FakeConclave } from '@conclave/client/testing';
import { ProcessClock } from './rollout-world.js';

export interface PooledOptions extends Partial<ConfigOptions> {
  readonly namespace?: string;
  /** Default true. */
  readonly preflight?: boolean;
  /** Without one, it only reads the password. Default true. */
  readonly hasPool?: boolean;
  /** True for a pool without `verify`. */
  readonly isLazy?: boolean;
}

export interface PooledInstance {
  readonly pool: Resource<string> | undefined;
  readonly config: Configs;
  readonly clock: ProcessClock;
  /** The passwords that it has tried in preflight. */
  readonly tried: readonly string[];
  /** Closes its client as after a fatal error. */
  crash(): Promise<void>;
}

function verify(password: string): Promise<never> | undefined {
  if (password === 'wrong') throw Object.assign(new Error(`${password} is wrong`), { code: '28P01' });
  return password === 'slow' ? new Promise(() => undefined) : undefined;
}

/** An instance in `prod` with a pool for `db.password`. A login fails with `wrong`, and hangs with `slow`. */
export async function startPooled(
  conclave: FakeConclave,
  instanceId: string,
  { namespace = 'billing', preflight = true, hasPool = true, isLazy = false, ...options }: PooledOptions = {},
): Promise<PooledInstance> {
  const clock = new ProcessClock(conclave.clock);
  const identity = { app: 'shop', env: 'prod', instanceId, build: '1', report: true, environment: {} };
  const client = conclave.client({ clock, config: { ...identity, ...options } });
  const { config } = client;
  const properties = { password: { path: 'db.password', default: '' } };
  const validate = ({ password }: { password?: unknown }) => ({ value: { password: String(password) } });
  const ref = await config.ref(configClass({ name: 'Login', namespace, properties, validate }));
  const tried: string[] = [];
  const pool = !hasPool
    ? undefined
    : await config.resource(ref, {
        ...{ name: 'database', preflight, dispose: () => undefined },
        create: ({ password }, { purpose }) => {
          if (purpose === 'preflight') tried.push(password);
          return password;
        },
        ...(!isLazy && { verify }),
      });
  await conclave.advance('2s');
  return { pool, config, clock, tried, crash: () => client.close({ crashed: true }) };
}
