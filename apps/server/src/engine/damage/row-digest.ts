import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { etcdserverpb } from '@conclave/protocol';
import { type BackendReader, type ByteString, type Table } from '../backend/backend.js';
import { loadState } from '../mvcc/state-row.js';
import { type RowDigest } from '../replica/peer-transport.js';

const stepRows = 2_000;
/** All other rows of `meta` must be equal on all members, also between releases. */
const localRows = new Set(['mvcc', 'chains', 'restore/pending']);
const appToken = /^auth\/user\/[^/]+@[^/]+\//;
const passwordHash = /"password":"(\$2.\$\d)([^"]*)"/;

/** Computes the digest of the rows without a checksum, in steps. No entry may be applied between them. */
export function* digestRows(rows: BackendReader, index: number): Generator<void, RowDigest> {
  const { currentRevision, compactRevision, liveKeys } = loadState(rows);
  // The hash chains in the rest of this row have their own comparison.
  const commandFormat = rows.get('meta', 'chains')?.[0];
  const counters = crc32(`${currentRevision} ${compactRevision} ${liveKeys} ${commandFormat}`);
  const digest = { index, rows: counters, tokenCosts: 0, tokenHashes: 0 };
  const add = (key: ByteString, value: string): void => {
    digest.rows = crc32(`${key.length} ${value.length} ${key}${value}`, digest.rows);
  };
  const extractHash = (_match: string, cost: string, hash: string): string => {
    digest.tokenCosts = crc32(cost, digest.tokenCosts);
    digest.tokenHashes = crc32(` ${hash}`, digest.tokenHashes);
    return '';
  };
  yield* visitRows(rows, 'lease', add);
  yield* visitRows(rows, 'meta', (key, value) => {
    if (key.startsWith('member/')) add(key, canonicalMember(value));
    else if (appToken.test(key)) add(key, value.replace(passwordHash, extractHash));
    else if (!localRows.has(key)) add(key, value);
  });
  return digest;
}

/** Data that 0.1.0 stored can lack the rehash of an app token, so undamaged members can have hashes of different costs. */
export function isSameDigest(a: RowDigest, b: RowDigest): boolean {
  return a.rows === b.rows && (a.tokenCosts !== b.tokenCosts || a.tokenHashes === b.tokenHashes);
}

/** Each founder writes these rows from its own flags, whose order may differ. */
function canonicalMember(value: string): string {
  try {
    const { ID, name, peerURLs, clientURLs, isLearner } = etcdserverpb.Member.decode(
      Buffer.from(value, 'latin1'),
    );
    return JSON.stringify([String(ID), name, [...peerURLs].sort(), clientURLs, isLearner]);
  } catch {
    return value;
  }
}

function* visitRows(
  rows: BackendReader,
  table: Table,
  visit: (key: ByteString, value: string) => void,
): Generator<void, void> {
  for (let from = ''; ; yield) {
    const start = from;
    let visited = 0;
    rows.scan(table, start, undefined, {}, (key, value) => {
      // A damaged key can be out of order, and must not lead back.
      if (++visited > stepRows && key > start) from = key;
      else visit(key, Buffer.from(value).toString('latin1'));
      return from === start;
    });
    if (from === start) return;
  }
}
