import { randomBytes, webcrypto } from 'node:crypto';
import { readFile as readFileWithCallback, stat } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { describe, expect, it, vi } from 'vitest';
import { ManualClock } from '../../apps/server/src/engine/platform/manual-clock.js';
import { VirtualClock } from '../../libs/client/src/testing/virtual-clock.js';
import { VirtualRuntime } from '../../libs/grpc/src/testing/virtual-runtime.js';
import { delayMs, guard } from './install.js';

const file = import.meta.filename;
const overlap = (): string | undefined => guard!.takeOverlap()?.message;

describe.each<[string, () => Promise<unknown>]>([
  ['fs.promises.readFile', () => readFile(file)],
  ['fs.stat', () => promisify(stat)(file)],
  ['crypto.randomBytes', () => promisify(randomBytes)(8)],
  ['subtle.digest', () => webcrypto.subtle.digest('SHA-256', new Uint8Array(1))],
  ['zlib.gzip', () => promisify(gzip)('text')],
])('%s', (name, start) => {
  it('is reported if the clock advances before it ends', async () => {
    await Promise.all([start(), new VirtualClock().advance(1)]);
    expect(overlap()).toContain(`${name} was in progress`);
  });

  it('is not reported if it is awaited first', async () => {
    await start();
    await new VirtualClock().advance(1);
    expect(overlap()).toBeUndefined();
  });

  // An ordinary run has no delay to check.
  if (delayMs > 0) {
    it('is delayed', async () => {
      const startedAt = performance.now();
      await start();
      // Timers count whole milliseconds of a coarser clock.
      expect(performance.now() - startedAt).toBeGreaterThanOrEqual(delayMs / 2);
    });
  }
});

it('reports I/O that a virtual timer starts, with the place of the call', async () => {
  const clock = new VirtualClock();
  const reading = new Promise((resolve) => clock.setTimer(1, () => resolve(readFile(file))));
  await clock.advance(1);
  await reading;
  expect(guard!.takeOverlap()?.stack).toMatch(/ on .*quick\.spec\.ts while[^]* at .*quick\.spec\.ts/);
});

it('reports the methods of a file handle', async () => {
  const handle = await open(file);
  await Promise.all([handle.stat(), new VirtualClock().settle()]);
  expect(overlap()).toContain('FileHandle.stat');
  await Promise.all([handle.close(), new VirtualClock().settle()]);
  expect(overlap()).toContain('FileHandle.close');
});

it('does not blame a test for the later steps of I/O that began before it', async () => {
  const reading = readFile(file).then(() => readFile(file));
  await guard!.finishPending();
  await Promise.all([reading, new VirtualClock().advance(1)]);
  expect(overlap()).toBeUndefined();
});

it.each<[string, () => unknown]>([
  ['ManualClock', () => new ManualClock().advance(1)],
  ['VirtualRuntime', () => new VirtualRuntime().advance(1)],
  ['fake timers', () => vi.useFakeTimers().advanceTimersByTime(1).useRealTimers()],
])('watches %s too', async (_, advance) => {
  await Promise.all([readFile(file), advance()]);
  expect(overlap()).toContain('fs.promises.readFile');
});

it('passes errors on, and forgets the failed operations', async () => {
  await expect(readFile(`${file}.missing`)).rejects.toMatchObject({ code: 'ENOENT' });
  await expect(promisify(stat)(`${file}.missing`)).rejects.toMatchObject({ code: 'ENOENT' });
  expect(() => readFileWithCallback('\0', () => undefined)).toThrow('null bytes');
  await new VirtualClock().advance(1);
  expect(overlap()).toBeUndefined();
});
