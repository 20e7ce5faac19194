import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb } from '@conclave/protocol';
import { Chance } from '../compat/chance.js';
import { MemberProcess } from '../members/member-process.js';
import { KeyLoad, keyOf, percentile } from './key-load.js';
import { table, thousands } from './report.js';
import { median } from './rounds.js';

/** An interval in milliseconds since the Unix epoch. */
interface Span {
  readonly from: number;
  readonly to: number;
}

type Put = (began: number) => Promise<void>;
type Load = (put: Put, isDone: () => boolean) => Promise<void>;

const now = (): number => performance.timeOrigin + performance.now();
const value = Buffer.alloc(256, 0x63);
const measureMsMax = 60_000;

const loads: Readonly<Record<string, Load>> = {
  // Sends on schedule even while earlier puts wait, so a stall counts for every put that it delays.
  '1,000 puts/s': async (put, isDone) => {
    const puts: Promise<void>[] = [];
    for (const began = now(); !isDone(); await sleep(1)) {
      while (puts.length < now() - began) puts.push(put(now()));
    }
    await Promise.all(puts);
  },
  '50 in flight': async (put, isDone) => {
    const lane = async (): Promise<void> => {
      while (!isDone()) await put(now());
    };
    await Promise.all(Array.from({ length: 50 }, lane));
  },
};

/** Compares put p99 with and without a running backup, at a tenth of `keys` and at `keys`. */
export async function measureBackup(keys: number, isQuick: boolean, volume?: string): Promise<string> {
  const flags = ['--quota-backend-bytes=8589934592', '--log-format=json'];
  const member = await MemberProcess.create('conclave', { flags });
  const folder = mkdtempSync(join(volume ?? member.directory, 'conclave-backups-'));
  const backups = [`--backup-dir=${folder}`, '--backup-interval=1s'];
  const rows: string[][] = [];
  try {
    await member.start();
    let filled = 0;
    for (const size of [keys / 10, keys]) {
      const filler = new KeyLoad(member, 4);
      await filler.fill(filled, size, () => undefined);
      await filler.close();
      filled = size;
      const bench = new BackupBench(member, size, isQuick ? 500 : 3_000);
      await bench.restart();
      const usual = await bench.measure(false);
      flags.push(...backups, '--backup-keep=1');
      await bench.restart();
      const during = await bench.measure(true);
      rows.push(...during.map((each, at) => row(size, usual[at], each)));
      flags.length = 2;
      await bench.restart();
    }
  } finally {
    await member.remove();
    rmSync(folder, { recursive: true, force: true });
  }
  return table(['keys', 'load', 'usual p99 ms', 'p99 ms in a backup', 'ratio', 'at most', 'backup s'], rows);
}

interface Figures {
  readonly load: string;
  readonly p99: number;
  readonly backupMs: number;
}

function row(keys: number, usual: Figures, { load, p99, backupMs }: Figures): string[] {
  const ratio = p99 / usual.p99;
  const figures = [usual.p99, p99, ratio].map((figure) => figure.toFixed(2));
  return [thousands(keys), load, ...figures, ratio <= 2 ? '2 met' : '2 MISSED', (backupMs / 1e3).toFixed(1)];
}

class BackupBench {
  private readonly chance = new Chance(1);

  constructor(
    private readonly member: MemberProcess,
    private readonly keys: number,
    private readonly measureMs: number,
  ) {}

  async restart(): Promise<void> {
    await this.member.stop();
    await this.member.start();
  }

  async measure(hasBackups: boolean): Promise<Figures[]> {
    const figures: Figures[] = [];
    const warm = now() + this.measureMs / 3;
    await this.record(loads['50 in flight'], () => now() > warm);
    for (const [name, load] of Object.entries(loads)) {
      process.stderr.write(`  ${thousands(this.keys)} keys, ${name}${hasBackups ? ', backups' : ''}\n`);
      const began = now();
      // Only whole backups count, because their steps disturb puts to different degrees.
      const spans = (): Span[] =>
        hasBackups ? this.backups().filter(({ from }) => from >= began) : [{ from: began, to: now() }];
      const puts = await this.record(load, this.covered(spans, began));
      const measured = spans();
      if (measured.length === 0) throw new Error(`no backup finished in time:\n${this.member.output}`);
      const latencies = puts
        .filter((put) => measured.some(({ from, to }) => put.to >= from && put.from <= to))
        .map(lengthOf);
      const p99 = percentile(Float64Array.from(latencies).sort(), 0.99);
      figures.push({ load: name, p99, backupMs: median(measured.map(lengthOf)) });
    }
    return figures;
  }

  /** True when the spans are long enough. It reads the log ten times a second at most. */
  private covered(spans: () => Span[], began: number): () => boolean {
    let checked = began;
    let isDone = false;
    return () => {
      if (isDone || now() - checked < 100) return isDone;
      checked = now();
      const total = spans().reduce((sum, span) => sum + lengthOf(span), 0);
      isDone = total >= this.measureMs || checked - began > measureMsMax;
      return isDone;
    };
  }

  private backups(): Span[] {
    const lines = this.member.output.match(/^\{.*saved and verified a backup.*\}$/gm) ?? [];
    return lines.map((line) => {
      const fields = JSON.parse(line) as { ts: string; 'took-ms': number };
      return { from: Date.parse(fields.ts) - fields['took-ms'], to: Date.parse(fields.ts) };
    });
  }

  private async record(load: Load, isDone: () => boolean): Promise<Span[]> {
    const { PutRequest } = etcdserverpb;
    const channel = new GrpcChannel({ target: { host: this.member.host, port: this.member.clientPort } });
    const puts: Span[] = [];
    await load(async (from) => {
      const request = PutRequest.fromPartial({ key: keyOf(this.chance.below(this.keys)), value });
      await channel.unary('/etcdserverpb.KV/Put', PutRequest.encode(request).finish());
      puts.push({ from, to: now() });
    }, isDone);
    await channel.close();
    return puts;
  }
}

function lengthOf({ from, to }: Span): number {
  return to - from;
}
