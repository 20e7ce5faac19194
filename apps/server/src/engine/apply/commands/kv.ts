import { etcdserverpb, KvOperationReader, PutFields, type TxnOperation } from '@conclave/protocol';
import { TouchedKeys } from '../../auth/touched-keys.js';
import { CommandKind, payloadStart } from '../command.js';
import { answered } from '../effect.js';
import { LastDecoded } from '../last-decoded.js';
import { applying, type CommandDefinition } from './command-definition.js';

const putFields = new PutFields();
const puts = new LastDecoded((data) => putFields.read(data, payloadStart(data)));
const reader = new KvOperationReader();
const deletes = new LastDecoded((data) => reader.deleteRange(data, payloadStart(data)));
const txns = new LastDecoded((data) => reader.txn(data, payloadStart(data)));

/** Put, delete, transaction and compaction. */
export const kvCommands = {
  [CommandKind.Put]: {
    takesSpace: true,
    isRefusedWhenCorrupt: true,
    access: (data) => new TouchedKeys().put(puts.of(data)),
    proposer: 'any member',
    apply: ({ kv }, { data }) => kv.put(puts.of(data)),
  },
  [CommandKind.DeleteRange]: {
    takesSpace: false,
    isRefusedWhenCorrupt: true,
    access: (data) => new TouchedKeys().deleteRange(deletes.of(data)),
    proposer: 'any member',
    apply: ({ kv }, { data }) => kv.deleteRange(deletes.of(data)),
  },
  [CommandKind.Txn]: {
    takesSpace: (data) => hasPut(txns.of(data)),
    isRefusedWhenCorrupt: true,
    access: (data) => new TouchedKeys().txn(txns.of(data)),
    proposer: 'any member',
    apply: ({ kv }, { data }) => kv.txn(txns.of(data)),
  },
  [CommandKind.Compact]: {
    takesSpace: false,
    isRefusedWhenCorrupt: true,
    access: 'administrator',
    proposer: 'any member',
    metricName: 'Compaction',
    apply: applying(etcdserverpb.CompactionRequest, ({ store, compacted }, { revision }) => {
      const isSafe = revision <= BigInt(Number.MAX_SAFE_INTEGER);
      store.compact(isSafe ? Number(revision) : Number.MAX_SAFE_INTEGER);
      compacted();
      return answered(store);
    }),
  },
} satisfies Partial<Record<CommandKind, CommandDefinition>>;

function hasPut(txn: TxnOperation): boolean {
  return [...txn.success, ...txn.failure].some(
    ({ kind, request }) => kind === 'put' || (kind === 'txn' && hasPut(request)),
  );
}
