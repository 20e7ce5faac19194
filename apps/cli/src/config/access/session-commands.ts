import { type Command } from 'commander';
import { tableLines } from '../../table.js';
import { type MakeCommand } from '../base/define-command.js';
import { type ConfigSession } from '../base/session.js';
import { utcTime } from '../base/times.js';

export function addSessionCommands(config: Command, make: MakeCommand): void {
  const group = config.command('session').description('list and revoke login sessions');
  make('list', "list your sessions; root sees every user's", list, group);
  make('revoke', 'end a session', revoke, group).argument('<id>', 'session ID, as printed by list');
}

async function list(session: ConfigSession): Promise<void> {
  const listed = await session.center.sessions.list();
  const header = ['ID', 'USER', 'KIND', 'ADDRESS', 'CREATED (UTC)', 'EXPIRES (UTC)'];
  const rows = listed.map(({ id, user, kind, isCurrent, address, createdAt, expiresAt }) => [
    id,
    user,
    isCurrent ? `${kind} (current)` : kind,
    address,
    utcTime(createdAt),
    utcTime(expiresAt),
  ]);
  session.show(listed, () => (rows.length === 0 ? ['no sessions'] : tableLines(header, rows)));
}

async function revoke(session: ConfigSession, id: string): Promise<void> {
  await session.center.sessions.revoke(id);
  session.show({ id }, () => [`session ${id} revoked`]);
}
