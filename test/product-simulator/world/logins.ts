import { EventEmitter } from 'node:events';
import { type ConclaveClient, configClass, type ConfigClassRef, livePgPool } from '@conclave/client';
import { type Process } from './time.js';

/** The secret of a client that connects at its first call, and that of the SDK's own database pool. */
export const loginPaths = ['apiKey', 'dbLogin'] as const;

export type LoginPath = (typeof loginPaths)[number];

/**
 * The beginning of a secret. `wrong` is a mistyped key, or a login to a database without the tables. An `expiring` login
 * passes every check, and fails after {@link expiryMs}.
 */
export type Quality = 'secret' | 'wrong' | 'expiring';

const expiryMs = 12_000;
const callIntervalMs = 250;

/** A lazy client and a real `livePgPool` with a simulated driver. The instance calls both all the time. */
export class Logins {
  /** The secret of the last call. */
  readonly used = new Map<LoginPath, string>();

  constructor(
    private readonly client: ConclaveClient,
    private readonly process: Process,
  ) {}

  /** Rejects when the instance stops. */
  async run(name: string): Promise<never> {
    const { client, process, used } = this;
    const api = await client.config.resource(await client.config.ref(classOf(name, 'apiKey')), {
      name: 'api',
      create: ({ password }) => password,
      dispose: () => undefined,
    });
    const pool = await livePgPool(client, classOf(name, 'dbLogin'), {
      name: 'orders',
      driver: { Pool },
      pool: { process },
    });
    for (;;) {
      used.set('apiKey', api.current);
      const connection = await pool.connect();
      used.set('dbLogin', connection.work());
      connection.release();
      await new Promise<void>((resolve) => process.setTimer(callIntervalMs, resolve));
    }
  }
}

function classOf(namespace: string, path: LoginPath): ConfigClassRef<{ password: string }> {
  return configClass({
    name: path,
    namespace,
    properties: { password: { path, default: '' } },
    validate: ({ password }) => ({ value: { password: String(password) } }),
  });
}

interface Connection extends EventEmitter {
  /** Runs a statement of the application, and returns the secret that it has used. */
  work(): string;
  release(): void;
}

class Pool extends EventEmitter {
  private isExpired = false;
  private readonly password: string;

  constructor({ process, password = '' }: { readonly process: Process; readonly password?: string }) {
    super();
    this.password = password;
    if (password.startsWith('expiring')) process.setTimer(expiryMs, () => (this.isExpired = true));
  }

  connect(): Promise<Connection> {
    const db = this.password.startsWith('wrong') ? 'empty' : 'shop';
    const messages = new EventEmitter();
    const connection = Object.assign(new EventEmitter(), {
      connection: messages,
      release: () => undefined,
      query: (sql: string) => Promise.resolve({ rows: sql.includes('current_database') ? [{ db }] : [] }),
      work: () => {
        const code = db === 'empty' ? '42P01' : this.isExpired ? '42501' : undefined;
        messages.emit(code === undefined ? 'commandComplete' : 'errorMessage', { code });
        return this.password;
      },
    });
    this.emit('connect', connection);
    return Promise.resolve(connection);
  }

  end(): Promise<void> {
    return Promise.resolve();
  }
}
