import { type CommandKind } from '../command.js';
import { authCommands } from './auth.js';
import { clusterCommands } from './cluster.js';
import { type CommandDefinition } from './command-definition.js';
import { kvCommands } from './kv.js';
import { leaseCommands } from './lease.js';
import { membersCommands } from './members.js';
import { restoreCommands } from './restore.js';

/**
 * The definitions of all kinds of commands. A new kind is added here, and the build fails without its
 * definition.
 */
export const commandTable: Readonly<Record<CommandKind, CommandDefinition>> = {
  ...kvCommands,
  ...leaseCommands,
  ...membersCommands,
  ...clusterCommands,
  ...authCommands,
  ...restoreCommands,
};

/** True when a member accepts this encoded command even though its store cannot keep up. */
export function isUrgent(command: Uint8Array): boolean {
  return commandTable[command[1] as CommandKind]?.isUrgent === true;
}
