import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type ConclaveClient } from '@conclave/client';
import { type MemberProcess } from '../../members/member-process.js';
import { ProductionFixture } from '../../production/production-fixture.js';
import { pause } from '../cluster/cluster-target.js';
import { type Limit } from '../cluster/limit.js';
import { thousands } from '../report.js';

export interface SustainedOptions {
  /** Undefined for the default of `conclave init`. */
  readonly quotaBytes: number | undefined;
  /** Ends after three short intervals. */
  readonly isQuick: boolean;
}

/** Sizes are in bytes, of the largest member. */
interface Sample {
  readonly cycles: number;
  readonly perSecond: number;
  readonly store: number;
  readonly disk: number;
  readonly memory: number;
}

const callers = 100;
const mebibytes = (bytes: number): string => `${thousands(bytes / 2 ** 20)} MiB`;

class LockLoad {
  cycles = 0;
  readonly failures: string[] = [];
  private isStopped = false;
  private readonly running: Promise<unknown>;

  constructor(client: ConclaveClient) {
    this.running = Promise.all(Array.from({ length: callers }, (_, at) => this.cycle(client, `order-${at}`)));
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  /** A caller stops at its first failure, which ends the run. */
  private async cycle(client: ConclaveClient, name: string): Promise<void> {
    const mutex = client.locks.mutex(name);
    try {
      for (; !this.isStopped; this.cycles++) await mutex.run(() => Promise.resolve(), { wait: '60s' });
    } catch (error) {
      this.failures.push(String(error));
    }
  }
}

/** Cycles locks with one app token on the members of `conclave init`, until the history amounts to twice the quota. */
export async function measureSustained({ quotaBytes, isQuick }: SustainedOptions): Promise<Limit[]> {
  if (quotaBytes !== undefined && !(Number.isSafeInteger(quotaBytes) && quotaBytes > 0))
    throw new Error('--quota-mib must be a positive integer');
  const fixture = await ProductionFixture.start({
    flags: quotaBytes === undefined ? [] : [`--quota-backend-bytes=${quotaBytes}`],
  });
  try {
    const client = fixture.instance(await fixture.deploy('prod', 'shop'));
    const target = await cyclesForTwoQuotas(fixture.client(), client, fixture.url, isQuick ? 1_000 : 20_000);
    const load = new LockLoad(client);
    const samples: Sample[] = [];
    while (load.failures.length === 0 && (isQuick ? samples.length < 3 : load.cycles < target)) {
      const sample = await sampleAfter(isQuick ? 2_000 : 60_000, fixture, load);
      const { cycles, perSecond, store, disk, memory } = sample;
      process.stderr.write(
        `${samples.push(sample)}: ${thousands(cycles)} of ${thousands(target)} cycles, ${thousands(perSecond)}/s; ` +
          `store ${mebibytes(store)}, disk ${mebibytes(disk)}, memory ${mebibytes(memory)}\n`,
      );
    }
    await load.stop();
    return figures(samples, load.failures);
  } finally {
    await fixture.end();
  }
}

/** Warms up, and measures what a cycle adds to the store before anything is compacted. */
async function cyclesForTwoQuotas(
  root: ConclaveClient,
  client: ConclaveClient,
  endpoint: string,
  warmUpCycles: number,
): Promise<number> {
  const flushedStatus = async (): Promise<{ dbSizeInUse: bigint; dbSizeQuota: bigint }> => {
    await root.cluster.call('defragment', {}, { endpoint });
    return root.cluster.call('status', {}, { endpoint });
  };
  const before = await flushedStatus();
  const load = new LockLoad(client);
  while (load.cycles < warmUpCycles && load.failures.length === 0) await pause(100);
  await load.stop();
  if (load.failures.length > 0) throw new Error(`the warm-up failed: ${load.failures[0]}`);
  const bytesPerCycle = Number((await flushedStatus()).dbSizeInUse - before.dbSizeInUse) / load.cycles;
  process.stderr.write(`a cycle adds ${thousands(bytesPerCycle)} bytes\n`);
  return Math.ceil((2 * Number(before.dbSizeQuota)) / bytesPerCycle);
}

async function sampleAfter(
  ms: number,
  { root, cluster }: ProductionFixture,
  load: LockLoad,
): Promise<Sample> {
  const [from, before] = [performance.now(), load.cycles];
  await pause(ms);
  return {
    cycles: load.cycles,
    perSecond: (1_000 * (load.cycles - before)) / (performance.now() - from),
    store: Math.max(...(await root.cluster()).members.map(({ report }) => report?.databaseBytes ?? 0)),
    disk: Math.max(...cluster.members.map(diskBytes)),
    memory: Math.max(...cluster.members.map(anonymousMemory)),
  };
}

function diskBytes({ dataDirectory }: MemberProcess): number {
  return readdirSync(dataDirectory, { recursive: true, encoding: 'utf8' }).reduce(
    (sum, name) => sum + 512 * (statSync(join(dataDirectory, name), { throwIfNoEntry: false })?.blocks ?? 0),
    0,
  );
}

/** Leaves out the mapped store file, which the kernel can evict. */
function anonymousMemory({ pid }: MemberProcess): number {
  return 1_024 * Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
}

function figures(samples: readonly Sample[], failures: readonly string[]): Limit[] {
  const [first, last] = [samples[0], samples[samples.length - 1]];
  const earlier = samples.slice(0, Math.ceil(0.6 * samples.length));
  const growth = (of: 'disk' | 'memory'): Limit => {
    const [before, peak] = [earlier, samples].map((some) => Math.max(...some.map((sample) => sample[of])));
    const note = `${mebibytes(before)}, then ${mebibytes(peak)}`;
    return {
      name: `growth of peak ${of} use in the last 40% of the run`,
      unit: '%',
      value: 100 * (peak / before - 1),
      atMost: 10,
      note,
    };
  };
  return [
    {
      name: 'failed calls',
      unit: 'calls',
      value: failures.length,
      atMost: 0,
      note: failures[0] ?? `${thousands(last.cycles)} cycles`,
    },
    {
      name: 'slowdown from the first minute to the last',
      unit: '%',
      value: 100 * (1 - last.perSecond / first.perSecond),
      atMost: 20,
      note: `${thousands(first.perSecond)}/s, then ${thousands(last.perSecond)}/s`,
    },
    growth('memory'),
    growth('disk'),
  ];
}
