import { Buffer } from 'node:buffer';
import { KvOperationReader } from '@conclave/protocol';
import { CommandKind, commandPayload } from '../command.js';
import { answered, type Effect, type Slices } from '../effect.js';
import { type CommandDefinition, type CommandTarget } from './command-definition.js';

/** The payload: `index` and `revision` as u64 big endian, then `changes`. */
export interface RestoreCommand {
  /** Identifies the restore: the last log entry from before it. */
  readonly index: number;
  readonly revision: number;
  /** An encoded TxnRequest that is applied after the revision was raised. It may be empty. */
  readonly changes: Uint8Array;
}

const changesAt = 16;

export function encodeRestore({ index, revision, changes }: RestoreCommand): Buffer {
  const header = Buffer.alloc(changesAt);
  header.writeBigUInt64BE(BigInt(index), 0);
  header.writeBigUInt64BE(BigInt(revision), 8);
  return Buffer.concat([header, changes]);
}

/** The command that completes a restore. */
export const restoreCommands = {
  [CommandKind.Restore]: {
    takesSpace: false,
    isRefusedWhenCorrupt: false,
    access: 'nothing',
    proposer: 'leader',
    apply: (target, { data }) => completeRestore(target, commandPayload(data)),
  },
} satisfies Partial<Record<CommandKind, CommandDefinition>>;

function* completeRestore({ store, kv, restore, raised }: CommandTarget, payload: Buffer): Slices<Effect> {
  const index = Number(payload.readBigUInt64BE(0));
  // A leader proposes again when it does not know the outcome.
  if (index <= (restore.restoredIndex ?? -1)) return answered(store);
  // Leases can expire between the proposal and this entry, and each one takes a revision.
  const revision = Math.max(Number(payload.readBigUInt64BE(8)), store.currentRevision + 1);
  store.raise(revision, (restore.pending?.index ?? 0) > index);
  const effect = yield* kv.txn(new KvOperationReader().txn(payload, changesAt));
  restore.complete(index);
  raised?.();
  return effect;
}
