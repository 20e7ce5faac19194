import { type Backend } from '../../../apps/server/src/engine/backend/backend.js';
import { encodeLeaseId } from '../../../apps/server/src/engine/lease/lease-row.js';
import { type Entry } from '../../../apps/server/src/engine/raft/message.js';
import { Violation } from '../world/violation.js';
import { CommandKind, decodeCommand, modelCommand } from './commands.js';
import { type CommittedLog } from './committed-log.js';

/**
 * Checks E5 after an entry was applied: a lease survives an expiry from an earlier term. It reads the store, because
 * the entry's result does not show the end of a lease without keys.
 */
export function checkExpiryTerm(entry: Entry, log: CommittedLog, store: Backend): void {
  if (entry.kind !== 'normal' || entry.data.length === 0) return;
  const stored = decodeCommand(entry.data);
  if (stored.kind !== CommandKind.LeaseExpire) return;
  const command = modelCommand(stored, entry);
  if (command.kind !== 'expire' || command.isOfThisTerm) return;
  const { id } = command;
  if (!log.isAlive(id, entry.index - 1) || store.get('lease', encodeLeaseId(id)) !== undefined) return;
  throw new Violation(
    'E5',
    `entry ${entry.index} of term ${entry.term} expired lease ${id} for a former leader`,
  );
}
