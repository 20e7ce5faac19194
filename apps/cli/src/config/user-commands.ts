import { configRoles, type User } from '@conclave/center-api';
import { type Command } from 'commander';
import { UsageError } from '../exit-codes.js';
import { newPassword } from '../new-password.js';
import { type InteractiveTerminal } from '../terminal.js';
import { type MakeCommand } from './config-command.js';
import { type ConfigSession } from './session.js';

const roleHelp = `root, keys:readwrite:PREFIX, or ROLE:ENV/APP[/NAMESPACE] with one of ${configRoles.join(', ')} as ROLE; * matches any name`;
const passwordHelp = 'the password is prompted for or read from standard input';

/** `conclave config user`: unlike `conclave user`, it goes through the config center and its audit log. */
export function addUserCommands(config: Command, make: MakeCommand, terminal: InteractiveTerminal): void {
  const group = config.command('user').description('manage users and roles, with entries in the audit log');
  const add = async (session: ConfigSession, name: string, roles: readonly string[]): Promise<void> => {
    const password = await newPassword(terminal, name, undefined);
    showUser(session, await session.center.users.create({ name, password, roles: roles.map(fullRole) }));
  };
  const passwd = async (session: ConfigSession, name: string | undefined): Promise<void> => {
    const own = session.credentials;
    const user = name ?? own?.name;
    if (user === undefined)
      throw new UsageError('name a user, or log in with --user to change your own password');
    const password = await newPassword(terminal, user, undefined);
    if (user === own?.name)
      await session.center.users.changeOwnPassword({ oldPassword: own.password, password });
    else await session.center.users.resetPassword(user, password);
    session.show({ user }, () => [`password of ${user} changed`]);
  };
  make('list', 'list users and their roles, without app tokens', list, group);
  make('add', `create a user; ${passwordHelp}`, add, group)
    .argument('<name>', 'username')
    .argument('[role...]', roleHelp);
  make('delete', 'delete a user', remove, group).argument('<name>', 'username');
  make('grant', 'grant a role, and create it if necessary', grant, group)
    .argument('<name>', 'username')
    .argument('<role>', roleHelp);
  make('revoke', 'revoke a role', revoke, group).argument('<name>', 'username').argument('<role>', roleHelp);
  make('passwd', `change a password; ${passwordHelp}`, passwd, group).argument(
    '[name]',
    'username; defaults to your own',
  );
}

/** Expands `editor:prod/shop` to `config:editor:prod/shop/*`. The center validates the result. */
function fullRole(role: string): string {
  const full = configRoles.some((name) => role.startsWith(`${name}:`)) ? `config:${role}` : role;
  return full.startsWith('config:') && full.split('/').length === 2 ? `${full}/*` : full;
}

function linesOf({ name, roles }: User): readonly string[] {
  return [name, ...(roles.length === 0 ? ['(no roles)'] : roles).map((role) => `  ${role}`)];
}

function showUser(session: ConfigSession, user: User): void {
  session.show(user, () => linesOf(user));
}

async function list(session: ConfigSession): Promise<void> {
  const users = await session.center.users.list();
  session.show(users, () => users.flatMap(linesOf));
}

async function remove(session: ConfigSession, name: string): Promise<void> {
  await session.center.users.delete(name);
  session.show({ user: name }, () => [`user ${name} deleted`]);
}

async function grant(session: ConfigSession, name: string, role: string): Promise<void> {
  showUser(session, await session.center.users.grantRole(name, fullRole(role)));
}

async function revoke(session: ConfigSession, name: string, role: string): Promise<void> {
  showUser(session, await session.center.users.revokeRole(name, fullRole(role)));
}
