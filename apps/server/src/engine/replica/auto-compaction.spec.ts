import { setImmediate } from 'node:timers/promises';
import { etcdserverpb } from '@conclave/protocol';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { DiskError } from '../platform/disk.js';
import { ManualClock } from '../platform/manual-clock.js';
import { SimulatedDisk } from '../platform/simulated-disk.js';
import { AutoCompaction, type AutoCompactionOptions } from './auto-compaction.js';
import { RevisionSampleFile } from './revision-samples.js';

const minuteMs = 60_000;
const sampleFile = '/member/compaction.json';
const hourly: AutoCompactionOptions = { mode: 'periodic', retention: 60 * minuteMs, sampleFile };

/** A member whose revision grows by one per minute. Its disk and wall clock outlive each run. */
class Machine {
  readonly disk = new SimulatedDisk({
    schedule: (_effect, callback) => queueMicrotask(callback),
    random: { below: () => 0, uint64: () => 0n },
  });
  readonly store = { currentRevision: 1, compactRevision: 0 };
  readonly logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  wallMs = 1e12;
  /** How far the earliest possible time is behind the true one. */
  uncertaintyMs = 0;

  async run(minutes: number, options = hourly, leads = true): Promise<void> {
    const { disk, store, logger } = this;
    await disk.makeDirectory('/member');
    const startedAt = this.wallMs;
    const clock = Object.assign(new ManualClock(), { latestWall: (): number => startedAt + clock.now() });
    clock.wall = () => clock.latestWall() - this.uncertaintyMs;
    const propose = (_caller: unknown, _kind: unknown, request: Uint8Array): void => {
      store.compactRevision = Number(etcdserverpb.CompactionRequest.decode(request).revision);
    };
    const compaction = new AutoCompaction({ replica: { propose }, store, clock, disk, logger }, options);
    compaction.start();
    if (leads) compaction.leadershipChanged(1);
    for (let minute = 0; minute < minutes; minute++) {
      await setImmediate();
      clock.advance(minuteMs);
      store.currentRevision++;
    }
    await compaction.stop();
    expect(clock.pending).toBe(0);
    this.wallMs = clock.latestWall();
  }

  get retained(): number {
    return this.store.currentRevision - this.store.compactRevision;
  }

  async overwrite(content: Uint8Array): Promise<void> {
    const file = await this.disk.open(sampleFile, 'edit');
    await file.truncate(0);
    await file.write(0, content);
    await file.close();
  }
}

it.each([180, 45, 5, 1])('keeps one hour of history when it restarts every %i minutes', async (minutes) => {
  const machine = new Machine();
  for (let elapsed = 0; elapsed < 180; elapsed += minutes) await machine.run(minutes);
  expect(machine.retained).toBeGreaterThanOrEqual(60);
  expect(machine.retained).toBeLessThanOrEqual(72);
  expect(machine.logger.warn).not.toHaveBeenCalled();
});

it('samples as a follower, and compacts only as the leader', async () => {
  const machine = new Machine();
  await machine.run(120, hourly, false);
  expect(machine.store.compactRevision).toBe(0);
  await machine.run(1);
  expect(machine.retained).toBeLessThanOrEqual(72);
});

it('compacts in revision mode although it never runs for a whole interval', async () => {
  const machine = new Machine();
  for (let run = 0; run < 30; run++) await machine.run(1, { mode: 'revision', retention: 10 });
  expect(machine.retained).toBe(11);
});

it('keeps compacting after the wall clock went back by a year', async () => {
  const machine = new Machine();
  await machine.run(30);
  machine.wallMs -= 365 * 24 * 60 * minuteMs;
  for (let run = 0; run < 4; run++) await machine.run(30);
  expect(machine.retained).toBeLessThanOrEqual(72);
});

it('expires no history that it has sampled while the earliest possible time was a day behind', async () => {
  const machine = new Machine();
  machine.uncertaintyMs = 24 * 60 * minuteMs;
  await machine.run(30);
  machine.uncertaintyMs = 0;
  await machine.run(10);
  expect(machine.store.compactRevision).toBe(0);
});

it('replaces a damaged file, and warns once', async () => {
  const machine = new Machine();
  await machine.run(10);
  await machine.overwrite(Buffer.from('{"version":1,"samp'));
  for (let run = 0; run < 3; run++) await machine.run(30);
  expect(machine.retained).toBeLessThanOrEqual(72);
  expect(machine.logger.warn).toHaveBeenCalledOnce();
});

it('compacts when the file cannot be written', async () => {
  const machine = new Machine();
  vi.spyOn(machine.disk, 'rename').mockRejectedValue(new DiskError('rename', sampleFile, 'ENOSPC'));
  await machine.run(120);
  expect(machine.retained).toBeLessThanOrEqual(72);
  expect(machine.logger.warn).toHaveBeenCalledWith(expect.stringContaining('cannot save'), expect.anything());
});

it('reads only integer samples from arbitrary files', async () => {
  const machine = new Machine();
  await machine.run(1);
  const sample = fc.oneof(fc.jsonValue(), fc.record({ at: fc.jsonValue(), revision: fc.integer() }));
  const nearlyValid = fc.array(sample).map((samples) => JSON.stringify({ version: 1, samples }));
  const property = fc.property(fc.oneof(fc.string(), fc.json(), nearlyValid), async (text) => {
    await machine.overwrite(Buffer.from(text));
    const samples = await new RevisionSampleFile(machine.disk, sampleFile, machine.logger).read();
    return samples.every(({ at, revision }) => Number.isInteger(at) && Number.isInteger(revision));
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});
