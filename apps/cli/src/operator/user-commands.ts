import { type Command, Option } from 'commander';
import { splitUser } from '../connection/credentials.js';
import { UsageError } from '../exit-codes.js';
import { newPassword } from '../new-password.js';
import { type DefineCommand } from './define-command.js';
import { describeRole } from './role-commands.js';
import { type OperatorSession } from './session.js';

interface PasswordFlags {
  /** False with `--no-password`. */
  readonly password?: boolean;
  readonly newUserPassword?: string;
}

export function addUserCommands(program: Command, define: DefineCommand): void {
  const user = program.command('user').description('manage users and their roles');
  // Scripts for etcdctl pass --interactive=false. Here the kind of input decides.
  const interactive = (): Option => new Option('--interactive').hideHelp();
  const input = 'the password is prompted for or read from standard input';
  define(user, 'add <name[:password]>', `create a user; ${input}`, add)
    .option('--new-user-password <password>', 'password of the new user')
    .option('--no-password', 'create a user who authenticates only with a client certificate')
    .addOption(interactive());
  define(user, 'passwd <name>', `change a password; ${input}`, changePassword).addOption(interactive());
  define(user, 'list', 'list all users', async (session) => {
    const { users } = await session.client.cluster.call('userList', {});
    session.show(users, users);
  });
  define(user, 'get <name>', 'print the roles of a user', get).option(
    '--detail',
    'also print their permissions',
  );
  define(
    user,
    'grant-role <name> <role>',
    'grant a role to a user',
    async (session, name: string, role: string) => {
      await session.client.cluster.call('userGrantRole', { user: name, role });
      session.show({ user: name, role }, [`role ${role} granted to user ${name}`]);
    },
  );
  define(
    user,
    'revoke-role <name> <role>',
    'revoke a role from a user',
    async (session, name: string, role: string) => {
      await session.client.cluster.call('userRevokeRole', { name, role });
      session.show({ user: name, role }, [`role ${role} revoked from user ${name}`]);
    },
  );
  define(user, 'delete <name>', 'delete a user', async (session, name: string) => {
    await session.client.cluster.call('userDelete', { name });
    session.show({ user: name }, [`user ${name} deleted`]);
  });
}

export function addAuthCommands(program: Command, define: DefineCommand): void {
  const auth = program.command('auth').description('enable, disable or check authentication');
  const show = (session: OperatorSession, enabled: boolean): void =>
    session.show({ enabled }, [`authentication is ${enabled ? 'enabled' : 'disabled'}`]);
  define(auth, 'enable', 'require credentials from every client', async (session) => {
    await session.client.cluster.call('authEnable', {});
    show(session, true);
  });
  define(auth, 'disable', 'give every client full access', async (session) => {
    await session.client.cluster.call('authDisable', {});
    show(session, false);
  });
  define(auth, 'status', 'print whether authentication is enabled', async (session) => {
    show(session, (await session.client.cluster.call('authStatus', {})).enabled);
  });
}

async function add(session: OperatorSession, user: string, flags: PasswordFlags): Promise<void> {
  const { name, password: inline } = splitUser(user);
  if (name === '') throw new UsageError('the user name is empty');
  const given = flags.newUserPassword ?? inline;
  const hasNoPassword = flags.password === false;
  if (hasNoPassword && given !== undefined)
    throw new UsageError('--no-password cannot be used with a password');
  const password = hasNoPassword ? '' : await newPassword(session.terminal, name, given);
  const options = { no_password: hasNoPassword };
  await session.client.cluster.call('userAdd', { name, password, options, hashedPassword: '' });
  session.show({ user: name }, [`user ${name} created`]);
}

async function changePassword(session: OperatorSession, name: string): Promise<void> {
  const password = await newPassword(session.terminal, name, undefined);
  await session.client.cluster.call('userChangePassword', { name, password, hashedPassword: '' });
  session.show({ user: name }, [`password of ${name} changed`]);
}

async function get(
  session: OperatorSession,
  name: string,
  { detail = false }: { readonly detail?: boolean },
): Promise<void> {
  const { roles } = await session.client.cluster.call('userGet', { name });
  if (!detail)
    return session.show({ user: name, roles }, [`user ${name}`, ...roles.map((role) => `  role ${role}`)]);
  const details = await Promise.all(roles.map((role) => describeRole(session, role)));
  session.show({ user: name, roles, details: details.map(({ json }) => json) }, [
    `user ${name}`,
    ...details.flatMap(({ lines }) => lines.map((line) => `  ${line}`)),
  ]);
}
