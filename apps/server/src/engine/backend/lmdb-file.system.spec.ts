import { open as openLmdb } from 'lmdb';
import { mkdir, open, readdir, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { ManualClock } from '../platform/manual-clock.js';
import { type BackendError } from './backend-error.js';
import { flushesToEnd, startLmdb, temporaryDirectory } from './lmdb-backend.fixture.js';
import { type LmdbBackend } from './lmdb-backend.js';
import { encodeFormat, fileFormat } from './schema.js';

const mebibyte = 1024 * 1024;
const directories: string[] = [];

async function directory(): Promise<string> {
  const path = await temporaryDirectory();
  directories.push(path);
  return path;
}

afterEach(async () => {
  for (const path of directories.splice(0)) await rm(path, { recursive: true });
});

async function errorOf(start: Promise<LmdbBackend>): Promise<BackendError> {
  return start.then(
    async (backend) => {
      await backend.close();
      throw new Error('the file was opened');
    },
    (error: BackendError) => error,
  );
}

function write(backend: LmdbBackend, index: number, bytes: number): void {
  backend.put('head', `key ${index}`, Buffer.alloc(bytes, index));
  backend.setApplied({ index, term: 1 });
}

describe('opening', () => {
  it('creates the directory and the file', async () => {
    const path = join(await directory(), 'a', 'b');
    const backend = await startLmdb(path);
    expect(backend.applied).toEqual({ index: 0, term: 0 });
    await backend.close();
    expect(await readdir(path)).toContain('state.lmdb');
  });

  it('refuses a file of a newer format and says what to do', async () => {
    const path = await directory();
    await (await startLmdb(path)).close();
    const root = openLmdb({
      path: join(path, 'state.lmdb'),
      noSubdir: true,
      encoding: 'binary',
      mapSize: mebibyte,
      overlappingSync: false,
    });
    const keyEncoder = {
      writeKey: (key: string, target: Buffer, at: number): number => at + target.write(key, at, 'latin1'),
      readKey: (source: Buffer, start: number, end: number): string => source.toString('latin1', start, end),
    };
    const settings = { name: 'state', keyEncoder };
    root.openDB<Uint8Array, string>(settings).putSync('format', encodeFormat(fileFormat + 1));
    await root.close();
    const error = await errorOf(startLmdb(path));
    expect(error.code).toBe('newer-format');
    expect(error.message).toMatch(/format 2, .* up to 1\. Start the version that wrote it/);
  });

  it('refuses files of other programs', async () => {
    const text = await directory();
    await writeFile(join(text, 'state.lmdb'), 'not a database at all '.repeat(1000));
    expect((await errorOf(startLmdb(text))).code).toBe('foreign-file');

    const short = await directory();
    await writeFile(join(short, 'state.lmdb'), 'x');
    expect((await errorOf(startLmdb(short))).code).toBe('foreign-file');

    const other = await directory();
    const root = openLmdb({
      path: join(other, 'state.lmdb'),
      noSubdir: true,
      mapSize: mebibyte,
      overlappingSync: false,
    });
    await root.put('somebody', 'else');
    await root.close();
    expect((await errorOf(startLmdb(other))).code).toBe('foreign-file');
  });

  it('initialises an empty file, which a crash right after creation leaves', async () => {
    const path = await directory();
    await mkdir(path, { recursive: true });
    await writeFile(join(path, 'state.lmdb'), '');
    const backend = await startLmdb(path);
    expect(backend.count('head', '', undefined)).toBe(0);
    await backend.close();
  });

  it('reports a truncated file as damaged, and survives that', async () => {
    const path = await directory();
    const backend = await startLmdb(path);
    for (let index = 1; index <= 200; index++) write(backend, index, 3000);
    await backend.flush();
    await backend.close();
    const file = join(path, 'state.lmdb');
    await truncate(file, 5 * 4096);
    let code: string | undefined;
    try {
      const damaged = await startLmdb(path);
      try {
        for (let index = 1; index <= 200; index++) damaged.get('head', `key ${index}`);
      } finally {
        await damaged.close();
      }
    } catch (error) {
      ({ code } = error as BackendError);
    }
    expect(code).toBe('damaged-file');
  });

  it('reports an unreadable applied mark as damage', async () => {
    const path = await directory();
    const backend = await startLmdb(path);
    for (let index = 1; index <= 3; index++) write(backend, 0xabcdef, 10);
    await backend.flush();
    await backend.close();
    const file = await open(join(path, 'state.lmdb'), 'r+');
    const bytes = Buffer.alloc((await file.stat()).size);
    await file.read(bytes, 0, bytes.length, 0);
    const mark = Buffer.from('0000000000abcdef0000000000000001', 'hex');
    for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + 1))
      await file.write(Buffer.from([9]), 0, 1, at);
    await file.close();
    const error = await errorOf(startLmdb(path));
    expect(error.code).toBe('damaged-file');
    expect(error.message).toMatch(/applied index.*Restore the cluster/);
  });
});

describe('flushing', () => {
  it('begins when a generation has enough rows or bytes, or is old enough', async () => {
    const clock = new ManualClock();
    const backend = await startLmdb(await directory(), {
      clock,
      generationRowsMax: 3,
      generationBytesMax: mebibyte,
    });
    write(backend, 1, 10);
    write(backend, 2, 10);
    expect(backend.isFlushing).toBe(false);
    clock.advance(1_999);
    expect(backend.isFlushing).toBe(false);
    clock.advance(1);
    expect(backend.isFlushing).toBe(true);
    await flushesToEnd(backend);
    expect(backend.flushed.index).toBe(2);
    for (let index = 3; index <= 5; index++) write(backend, index, 10);
    await flushesToEnd(backend);
    expect(backend.flushed.index).toBe(5);
    write(backend, 6, 2 * mebibyte);
    await flushesToEnd(backend);
    expect(backend.flushed.index).toBe(6);
    expect(backend.get('head', 'key 6')?.length).toBe(2 * mebibyte);
    await backend.close();
  });

  it('lets the open generation grow while another is flushed, and asks the owner to push back', async () => {
    const backend = await startLmdb(await directory(), { generationRowsMax: 1, pushBackBytes: 64 * 1024 });
    for (let index = 1; index <= 100; index++) write(backend, index, 1000);
    expect(backend.stats.mustPushBack).toBe(true);
    expect(backend.stats.flushLagEntries).toBe(100);
    expect(backend.stats.generationRows).toBe(100);
    await flushesToEnd(backend);
    expect(backend.stats.mustPushBack).toBe(false);
    expect(backend.flushed.index).toBe(100);
    await backend.close();
  });

  it('works when the file outgrows the reserved map', async () => {
    const path = await directory();
    const backend = await startLmdb(path, { mapBytes: 2 * mebibyte, generationBytesMax: mebibyte });
    for (let index = 1; index <= 40; index++) write(backend, index, 200_000);
    await backend.flush();
    expect(backend.stats.fileBytes).toBeGreaterThan(4 * mebibyte);
    for (let index = 1; index <= 40; index++)
      expect(backend.get('head', `key ${index}`)?.[199_999]).toBe(index);
    await backend.close();
    const again = await startLmdb(path, { mapBytes: 2 * mebibyte });
    expect(again.count('head', '', undefined)).toBe(40);
    await again.close();
  });

  it('reuses freed pages', async () => {
    const backend = await startLmdb(await directory(), { generationRowsMax: 1000 });
    const sizes: number[] = [];
    for (let round = 0; round < 12; round++) {
      for (let at = 0; at < 1000; at++) backend.put('head', `key ${at}`, Buffer.alloc(200, round));
      backend.setApplied({ index: round + 1, term: 1 });
      await flushesToEnd(backend);
      sizes.push(backend.stats.fileBytes);
    }
    expect(sizes[11]).toBe(sizes[5]);
    expect(backend.stats.usedBytes).toBeLessThan(sizes[11]);
    await backend.close();
  });
});
