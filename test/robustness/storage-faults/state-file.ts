import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { open } from 'lmdb';
import { type MemberProcess } from '../../members/member-process.js';

export const tables = ['log', 'head', 'lease', 'leaseKey', 'meta', 'odd', 'state'] as const;

export interface StoredRow {
  readonly table: (typeof tables)[number];
  readonly key: Buffer;
  readonly value: Buffer;
}

/** The state files of a member. There are two for a moment after it has installed a snapshot. */
export function stateFilesOf({ dataDirectory }: MemberProcess): string[] {
  const folder = join(dataDirectory, 'member', 'db');
  return readdirSync(folder)
    .filter((name) => name.startsWith('state') && !name.endsWith('-lock'))
    .map((name) => join(folder, name));
}

/** Reads the live rows of a snapshot or of a stopped member, without the server's code. */
export async function readRows(path: string): Promise<StoredRow[]> {
  const root = open({ path, noSubdir: true, readOnly: true, maxDbs: tables.length });
  try {
    return tables.flatMap((table) => {
      const rows = root.openDB<Buffer, Buffer>({ name: table, encoding: 'binary', keyEncoding: 'binary' });
      return Array.from(rows.getRange(), ({ key, value }) => ({
        table,
        key: Buffer.from(key),
        value: Buffer.from(value),
      }));
    });
  } finally {
    await root.close();
    rmSync(`${path}-lock`, { force: true });
  }
}

/** Flips a bit of a small row in place. Bits are counted through the key and then the value. */
export function flipInFile(path: string, { key, value }: StoredRow, bit: number): void {
  const bytes = readFileSync(path);
  // An LMDB node ends with the key's length, the key and the value. Free pages may hold old copies of it.
  const node = Buffer.concat([Buffer.of(key.length & 255, key.length >> 8), key, value]);
  if (!bytes.includes(node)) throw new Error(`${path} does not contain the row ${key.toString('hex')}`);
  for (let at = bytes.indexOf(node); at >= 0; at = bytes.indexOf(node, at + 1))
    bytes[at + 2 + (bit >> 3)] ^= 1 << (bit & 7);
  writeFileSync(path, bytes);
}

/** Damages the last byte of the value that ends with this text, on a stopped member. */
export async function damageValue(member: MemberProcess, text: string): Promise<void> {
  const [path] = stateFilesOf(member);
  const row = (await readRows(path)).find(({ table, value }) => table === 'log' && value.includes(text))!;
  flipInFile(path, row, 8 * (row.key.length + row.value.length - 1));
}
