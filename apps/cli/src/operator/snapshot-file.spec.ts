import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { writeSnapshotFile } from './snapshot-file.js';

const data = [randomBytes(700_000), randomBytes(700_000), randomBytes(512)];
const sha256 = (parts: readonly Buffer[]): Buffer =>
  createHash('sha256').update(Buffer.concat(parts)).digest();
let folder: string;
let file: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'conclave-snapshot-'));
  file = join(folder, 'backup');
  writeFileSync(file, 'previous');
});
afterEach(() => rmSync(folder, { recursive: true }));

function save(parts: readonly (Buffer | Error)[]): Promise<unknown> {
  const chunks = Readable.from(parts).map((bytes: Buffer | Error) => {
    if (bytes instanceof Error) throw bytes;
    return { bytes, remainingBytes: 0n };
  });
  return writeSnapshotFile(file, chunks, () => undefined);
}

it('replaces the file with the data and its checksum', async () => {
  await save([...data, sha256(data)]);
  expect(readFileSync(file).equals(Buffer.concat([...data, sha256(data)]))).toBe(true);
});

it.each([
  ['a missing checksum', data, 'checksum'],
  ['a lost chunk', [...data.slice(1), sha256(data)], 'checksum'],
  ['an empty snapshot', [sha256([])], 'checksum'],
  ['a lost connection', [...data, new Error('connection lost')], 'connection lost'],
])('keeps the previous file after %s', async (_, parts, message) => {
  await expect(save(parts)).rejects.toThrow(message);
  expect([readdirSync(folder), readFileSync(file, 'utf8')]).toEqual([['backup'], 'previous']);
});
