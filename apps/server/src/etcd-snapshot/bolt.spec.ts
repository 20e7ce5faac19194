import { Buffer } from 'node:buffer';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { type BoltRow, headerAt, metaAt, metaChecksum, PageFlag } from './bolt-format.js';
import { BoltReader } from './bolt-reader.js';
import { BoltWriter } from './bolt-writer.js';

const folder = mkdtempSync(join(tmpdir(), 'bolt-'));
const path = join(folder, 'db');
afterAll(() => rmSync(folder, { recursive: true }));

const rowsOf = (count: number, valueBytes: (at: number) => number): BoltRow[] =>
  Array.from({ length: count }, (_, at) => ({
    key: Buffer.from(String(at).padStart(17, '0')),
    value: Buffer.alloc(valueBytes(at), at),
  }));

function write(rows: readonly BoltRow[], pageBytes: number): Buffer {
  const file = openSync(path, 'w');
  const bolt = new BoltWriter(file, pageBytes);
  bolt.addBucket('rows', rows);
  bolt.finish();
  closeSync(file);
  return readFileSync(path);
}

const texts = (rows: Iterable<BoltRow>): string[] =>
  [...rows].map(({ key, value }) => `${key.toString()}=${value.toString('base64')}`);

function read(file?: Buffer): string[] {
  if (file !== undefined) writeFileSync(path, file);
  const bolt = BoltReader.open(path);
  try {
    return texts(bolt.rows('rows'));
  } finally {
    bolt.close();
  }
}

/** For a file of 512-byte pages that has no overflow pages. */
function branchesOf(file: Buffer): Buffer[] {
  const pages = Array.from({ length: file.length / 512 }, (_, id) => file.subarray(id * 512, id * 512 + 512));
  return pages.filter((page) => page.readUInt16LE(headerAt.flags) === PageFlag.branch);
}

it.each([512, 4_096, 16_384, 65_536])('reads what it wrote with pages of %i bytes', (pageBytes) => {
  const rows = rowsOf(2_000, (at) => (at % 500 === 7 ? 200_000 : at % 90));
  write(rows, pageBytes);
  expect(read()).toEqual(texts(rows));
});

it('gives every branch page two children at any number of rows', () => {
  for (let count = 0; count < 520; count += count < 70 || count > 390 ? 2 : 40) {
    const rows = rowsOf(count, () => 200);
    const children = branchesOf(write(rows, 512)).map((page) => page.readUInt16LE(headerAt.count));
    expect(Math.min(...children)).toBeGreaterThan(1);
    expect(read()).toEqual(texts(rows));
  }
});

it('uses the newer meta page, or the only valid one', () => {
  const rows = rowsOf(10, () => 1);
  const file = write(rows, 16_384);
  const outdated = Buffer.from(file);
  outdated.writeBigUInt64LE(2n, metaAt.root);
  outdated.writeBigUInt64LE(metaChecksum(outdated), metaAt.checksum);
  const without = (...offsets: number[]): Buffer =>
    offsets.reduce((copy, at) => copy.fill(9, at + metaAt.root, at + metaAt.root + 1), Buffer.from(file));
  for (const variant of [outdated, without(0), without(16_384)]) expect(read(variant)).toEqual(texts(rows));
  expect(() => read(without(0, 16_384))).toThrow('no valid bbolt header');
});

it.each<[string, (branch: Buffer) => unknown]>([
  ['its pages form a cycle', (branch) => branch.copy(branch, 24, 0, 8)],
  ['are out of order', (branch) => branch.copy(branch, 40, 24, 32)],
  ['is outside the database', (branch) => branch.writeUInt32LE(2 ** 32 - 1, headerAt.overflow)],
  ['more elements than fit', (branch) => branch.writeUInt16LE(1_000, headerAt.count)],
  ['is empty', (branch) => branch.writeUInt16LE(0, headerAt.count)],
])('reports damage: %s', (reason, damage) => {
  const file = write(
    rowsOf(10, () => 200),
    512,
  );
  damage(branchesOf(file)[0]!);
  expect(() => read(file)).toThrow(reason);
});
