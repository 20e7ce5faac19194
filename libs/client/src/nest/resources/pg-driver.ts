import {
  type DatabaseLogin,
  type DriverPool,
  type Listener,
  loginFields,
  type OpenPools,
  SwitchingPool,
  withCallback,
} from './switching-pool.js';

interface PgOptions {
  readonly connectionString?: string | undefined;
  readonly connectionTimeoutMillis?: number | undefined;
}

interface PgClient {
  release: (error?: unknown) => void;
  on(event: string, listener: Listener): unknown;
  connect(): Promise<unknown>;
  query(sql: string): Promise<unknown>;
  end(): Promise<void>;
}

/** The part of the package `pg` that is used here. */
export interface Pg {
  readonly Client: new (options: object) => PgClient;
  readonly Pool: new (options: object) => DriverPool<PgClient>['native'] & {
    connect(): Promise<PgClient>;
    end(): Promise<void>;
  };
}

type Callback = (error: unknown, client?: PgClient, release?: PgClient['release']) => void;

/** `pg` has no limit by default. */
const verifyMs = 10_000;

/** `pg`, with a `Pool` that follows its configuration. */
export function switchingPg(pg: Pg, open: OpenPools): object {
  function Pool(options: PgOptions): object {
    const pool = new SwitchingPool(open, (login) => poolOf(pg, withLogin(options, login)));
    const borrow = async (): Promise<PgClient> => {
      const { connection, release } = await pool.borrow();
      return Object.assign(connection, { release });
    };
    return pool.facade({
      connect: (callback?: Callback) =>
        withCallback(borrow(), callback && ((error, client) => callback(error, client, client?.release))),
      end: (callback?: (error: unknown) => void) => withCallback(pool.end(), callback),
    });
  }
  // TypeORM would prefer the pool of `native`.
  return { ...pg, Pool, native: undefined };
}

function poolOf(pg: Pg, options: PgOptions): DriverPool<PgClient> {
  const native = new pg.Pool(options);
  return {
    native,
    verify: () => verify(pg, options),
    borrow: async () => {
      const connection = await native.connect();
      const { release } = connection;
      return { connection, release, destroy: () => release(true) };
    },
    end: () => native.end(),
  };
}

/** A time limit in the pool's own options would also end the wait for a free connection. */
async function verify(pg: Pg, options: PgOptions): Promise<void> {
  const connectionTimeoutMillis = options.connectionTimeoutMillis || verifyMs;
  const client = new pg.Client({ ...options, connectionTimeoutMillis, query_timeout: verifyMs });
  // The call in progress gets the same error.
  client.on('error', () => undefined);
  try {
    await client.connect();
    await client.query('SELECT 1');
  } finally {
    await client.end();
  }
}

/** A URL takes precedence over the other options of `pg`, so the fields of the login go into it. */
function withLogin(options: PgOptions, login: DatabaseLogin): PgOptions {
  const fields = loginFields(login);
  const given = login.url ?? options.connectionString;
  if (given === undefined || Object.keys(fields).length === 0)
    return { ...options, ...fields, connectionString: given };
  const url = new URL(given);
  const parts = {
    user: 'username',
    password: 'password',
    host: 'hostname',
    port: 'port',
    database: 'pathname',
  };
  for (const [name, part] of Object.entries(parts)) {
    if (fields[name] === undefined) continue;
    Reflect.set(url, part, encodeURIComponent(fields[name]));
    url.searchParams.delete(name);
  }
  return { ...options, connectionString: url.href };
}
