import { type ConclaveClient, type ConfigOptions } from '@conclave/client';
import { openTestCenter, type TestCenter } from '../../../apps/center/src/testing/test-center.js';
import { type Draw, Fate } from '../../simulator/world/fate.js';
import { Connection } from '../world/connection.js';
import { Store } from '../world/store.js';
import { Process, Time } from '../world/time.js';

export const subject = { env: 'prod', app: 'shop', namespace: 'main' } as const;

/** One process, and its connection to the store. */
export interface Host {
  readonly process: Process;
  readonly connection: Connection;
}

/** One member and one center. It has no users or routes, which would triple the cost of a scenario. */
export class Site {
  readonly time = new Time();
  readonly defects: unknown[] = [];
  center!: TestCenter;
  private store!: Store;
  private centerHost!: Host;
  private readonly fate: Fate;
  private draws = 0;

  private constructor(
    seed: number,
    private readonly print: ((line: string) => void) | undefined,
  ) {
    this.fate = new Fate(seed);
  }

  static async open(seed: number, print?: (line: string) => void): Promise<Site> {
    const site = new Site(seed, print);
    site.store = await Store.start(site.time, 1, () => site.newRandom());
    site.centerHost = site.newHost();
    const { process, connection } = site.centerHost;
    const draw = site.newRandom();
    site.center = await openTestCenter(connection.client(draw), {
      wall: () => process.wall(),
      clock: process,
      random: { bytes: (count) => Buffer.from(Array.from({ length: count }, () => draw.below(256))) },
      onDefect: (error) => site.defects.push(error),
    });
    return site;
  }

  newRandom(): Draw {
    return this.fate.draw('site', this.draws++);
  }

  newHost(): Host {
    const process = new Process(this.time);
    return { process, connection: new Connection(this.store.nextMember(), process, { isOwn: true }) };
  }

  newClient({ connection }: Host, config: ConfigOptions): ConclaveClient {
    return connection.client(this.newRandom(), { scope: 'app', config });
  }

  /** Lets time pass until a call of the center has ended. */
  async complete<T>(call: Promise<T>): Promise<T> {
    const ended = await this.time.complete(call.then((result) => ({ result })));
    if (ended === undefined) throw new Error('the center did not respond');
    return ended.result;
  }

  note(text: string): void {
    this.print?.(`${(this.time.now / 1_000).toFixed(1).padStart(7)}  ${text}`);
  }

  async close(): Promise<void> {
    this.centerHost.connection.kill();
    await this.center.close();
  }
}
