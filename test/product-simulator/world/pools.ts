import { type ConclaveClient, type ConfigRef } from '@conclave/client';
import { type Process } from './time.js';

/** One generation of a pool. */
export interface Pool {
  readonly name: string;
  readonly password: unknown;
}

const buildMs = 50;
/** Each pool is in a transaction of this length when it is replaced. It outlasts a verdict without a rollback policy. */
const transactionMs = 9_000;

/** The connection pools of one instance: one for the key `password` of each namespace, with preflight. */
export class Pools {
  /** Those that are not closed, except for the attempts of preflight. */
  readonly open = new Set<Pool>();

  /** Those that it has closed. */
  readonly closed: Pool[] = [];

  constructor(
    private readonly client: ConclaveClient,
    private readonly process: Process,
    private readonly onConnect: (name: string) => void,
  ) {}

  async follow(name: string, ref: ConfigRef<object>): Promise<void> {
    const resource = await this.client.config.resource(ref as ConfigRef<{ password?: unknown }>, {
      ...{ name: 'database', keys: ['password'], preflight: true },
      create: ({ password }, { purpose }): Pool => {
        const pool = { name, password };
        if (purpose === 'preflight') this.onConnect(name);
        else this.open.add(pool);
        if (purpose === 'release') void resource.use(() => this.sleep(transactionMs));
        return pool;
      },
      verify: () => this.sleep(buildMs),
      dispose: (pool) => this.open.delete(pool) && this.closed.push(pool),
    });
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.process.setTimer(ms, resolve));
  }
}
