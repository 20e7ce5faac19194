import { Buffer } from 'node:buffer';
import { etcdserverpb } from '@conclave/protocol';
import { decodeConfState } from '../apply/conf-state-row.js';
import { decodeAccount, type User } from '../auth/account.js';
import { type Backend, type BackendReader, type ByteString } from '../backend/backend.js';
import { BackendError } from '../backend/backend-error.js';
import { loadState } from '../mvcc/state-row.js';
import { CorruptionError, UnknownFormatError } from '../mvcc/storage-errors.js';
import { messageOf } from './findings.js';

// The table `meta` has no checksums. These checks find the rows that contradict themselves or others, and throw.

export function checkMetaRow(key: ByteString, value: Uint8Array): void {
  if (key.startsWith('member/') && key !== memberKey(etcdserverpb.Member.decode(Buffer.from(value)).ID))
    throw new CorruptionError('a member is stored under another ID');
  if (!key.startsWith('auth/user/') && !key.startsWith('auth/role/')) return;
  const { name } = decodeAccount(value) as Partial<User>;
  if (key.slice('auth/user/'.length) !== Buffer.from(String(name)).toString('latin1'))
    throw new CorruptionError('a user or role is stored under another name');
}

export function checkMembership(rows: BackendReader): void {
  const stored = rows.get('meta', 'confState');
  if (stored === undefined) return;
  const { voters, learners, outgoing, autoLeave } = decodeConfState(stored);
  if (autoLeave && outgoing.length === 0)
    throw new CorruptionError('the Raft configuration contradicts itself');
  for (const key of [...voters, ...learners, ...outgoing].map(memberKey)) {
    const row = rows.get('meta', key);
    if (row === undefined) throw new CorruptionError('the Raft configuration names an unknown member');
    checkMetaRow(key, row);
  }
}

export function checkCounters(rows: BackendReader): void {
  const state = loadState(rows);
  if (state.liveKeys + state.tombstoneHeads !== rows.count('head', '', undefined))
    throw new CorruptionError('the stored number of keys differs from the index');
  const compacted = Math.max(0, state.compactRevision);
  const isFinished = state.finishedRevision === state.compactRevision;
  if (isFinished ? state.resumeMain !== compacted || state.resumeSub > 0 : state.resumeMain > compacted)
    throw new CorruptionError('the stored progress of compaction is invalid');
  checkRevision(rows);
}

function checkRevision(rows: BackendReader): void {
  let isAhead = false;
  rows.scanLog({ main: loadState(rows).currentRevision + 1, sub: 0 }, undefined, () => !(isAhead = true));
  if (isAhead) throw new CorruptionError('a log row is ahead of the current revision');
}

/**
 * Rejects a store with which a member could not even wait for a repair: with a wrong configuration it would count
 * wrong quorums, and with a wrong revision it cannot replay its log.
 *
 * @throws BackendError, UnknownFormatError
 */
export function checkBeforeStart(backend: Backend): void {
  try {
    checkMembership(backend);
    checkRevision(backend);
  } catch (error) {
    throw isOfNewerRelease(error) ? error : startError(backend, error);
  }
}

export function startError({ path }: Backend, cause: unknown): BackendError {
  return new BackendError(
    'damaged-file',
    `The state file ${path} is damaged: ${messageOf(cause)}. Nothing was deleted. Remove this member, move its ` +
      'data directory aside and add it again, or restore a backup.',
    { cause },
  );
}

function isOfNewerRelease(error: unknown): boolean {
  return error instanceof BackendError ? error.code === 'newer-format' : error instanceof UnknownFormatError;
}

function memberKey(id: bigint): ByteString {
  return `member/${id.toString(16).padStart(16, '0')}`;
}
