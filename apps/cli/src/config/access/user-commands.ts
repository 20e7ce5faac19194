import { type AccountLink, configRoles, type UnknownNames, type User, userKind } from '@conclave/center-api';
import { type Command } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { newPassword } from '../../new-password.js';
import { type InteractiveTerminal } from '../../terminal.js';
import { type MakeCommand } from '../base/define-command.js';
import { suggestFlag } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';
import { userLines } from './user-lines.js';

const roleHelp = `root, keys:readwrite:PREFIX, or ROLE:ENV/APP[/NAMESPACE] with one of ${configRoles.join(', ')} as ROLE; * matches any name`;
const unknownHelp = 'accept an environment or app that does not exist yet';
const passwordHelp = 'the password is prompted for or read from standard input';

/** `conclave config user`: unlike `conclave user`, it goes through the config center and its audit log. */
export function addUserCommands(config: Command, make: MakeCommand, terminal: InteractiveTerminal): void {
  const group = config.command('user').description('manage users and roles, with entries in the audit log');
  const add = async (
    session: ConfigSession,
    name: string,
    roles: readonly string[],
    { allowUnknown }: UnknownNames,
  ): Promise<void> => {
    const password = userKind(name) === 'password' ? await newPassword(terminal, name, undefined) : undefined;
    const user = { name, password, roles: roles.map(fullRole), allowUnknown };
    showUser(session, await session.center.users.create(user).catch(suggestFlag('--allow-unknown')));
  };
  const passwd = async (session: ConfigSession, name: string | undefined): Promise<void> => {
    const own = session.credentials;
    const user = name ?? own?.name;
    if (user === undefined)
      throw new UsageError(
        'name a user, or change your own password with: conclave config user passwd --user NAME',
      );
    const password = await newPassword(terminal, user, undefined);
    if (user === own?.name)
      await session.center.users.changeOwnPassword({ oldPassword: own.password, password });
    else await session.center.users.resetPassword(user, password);
    session.show({ user }, () => [`password of ${user} changed`]);
  };
  make('list', 'list users and their roles, without app tokens', list, group);
  make('add', `create a user or group; ${passwordHelp}`, add, group)
    .argument('<name>', 'username, or group:NAME for a group, which has no password')
    .argument('[role...]', roleHelp)
    .option('--allow-unknown', unknownHelp);
  make('delete', 'delete a user, or block a person', remove, group).argument('<name>', 'username');
  make('grant', 'grant a role, and create it if necessary', grant, group)
    .argument('<name>', 'username')
    .argument('<role>', roleHelp)
    .option('--allow-unknown', unknownHelp);
  make('revoke', 'revoke a role', revoke, group).argument('<name>', 'username').argument('<role>', roleHelp);
  make('passwd', `change a password; ${passwordHelp}`, passwd, group).argument(
    '[name]',
    'username; defaults to your own',
  );
  make('unblock', 'let a deleted person sign in again', unblock, group).argument('<name>', 'person:NAME');
  const account = ['<account>', 'password user, or CI login such as ci:github.com:1001'] as const;
  make('link', 'treat an account and a person as the same in approvals', link, group)
    .argument(...account)
    .argument('<person>', 'person:NAME; for a CI login, also a password user');
  make('unlink', "remove an account's link", unlink, group).argument(...account);
}

/** Expands `editor:prod/shop` to `config:editor:prod/shop/*`. The center validates the result. */
function fullRole(role: string): string {
  const full = configRoles.some((name) => role.startsWith(`${name}:`)) ? `config:${role}` : role;
  return full.startsWith('config:') && full.split('/').length === 2 ? `${full}/*` : full;
}

function showUser(session: ConfigSession, user: User): void {
  session.show(user, () => userLines(user));
}

async function list(session: ConfigSession): Promise<void> {
  const users = await session.center.users.list();
  const links = await visibleLinks(session);
  const listed = users.map((user) => {
    const accounts = links.filter(({ person }) => person === user.name).map(({ account }) => account);
    return accounts.length === 0 ? user : { ...user, linkedAccounts: accounts };
  });
  session.show(listed, () => users.flatMap((user) => userLines(user, links)));
}

/** Only root can read links. */
async function visibleLinks({ center }: ConfigSession): Promise<readonly AccountLink[]> {
  const { needsLogin, isAdministrator } = await center.session();
  if (!needsLogin || isAdministrator !== true) return [];
  return (await center.signIn.settings()).links;
}

async function link(session: ConfigSession, account: string, person: string): Promise<void> {
  const linked = await session.center.signIn.link({ account, person });
  session.show(linked, () => [`linked ${linked.account} to ${linked.person}`]);
}

async function unlink(session: ConfigSession, account: string): Promise<void> {
  await session.center.signIn.unlink(account);
  session.show({ account }, () => [`unlinked ${account}`]);
}

async function unblock(session: ConfigSession, name: string): Promise<void> {
  showUser(session, await session.center.users.unblock(name));
}

async function remove(session: ConfigSession, name: string): Promise<void> {
  await session.center.users.delete(name);
  session.show({ user: name }, () => [
    userKind(name) === 'person' ? `${name} is blocked, and has no roles or sessions` : `user ${name} deleted`,
  ]);
}

async function grant(
  session: ConfigSession,
  name: string,
  role: string,
  { allowUnknown }: UnknownNames,
): Promise<void> {
  const granting = session.center.users.grantRole(name, fullRole(role), { allowUnknown });
  showUser(session, await granting.catch(suggestFlag('--allow-unknown')));
}

async function revoke(session: ConfigSession, name: string, role: string): Promise<void> {
  showUser(session, await session.center.users.revokeRole(name, fullRole(role)));
}
