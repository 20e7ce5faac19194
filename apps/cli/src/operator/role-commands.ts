import { Argument, type Command } from 'commander';
import { addRangeOptions, type RangeFlags, selectionOf } from './arguments.js';
import { jsonField, textOf } from './byte-output.js';
import { type DefineCommand } from './define-command.js';
import { isSdkError } from './failures.js';
import { type OperatorSession } from './session.js';

/** In the order of etcd's permission types. */
const accessNames = ['read', 'write', 'readwrite'];
const unbounded = Buffer.of(0);

interface KeyRange {
  readonly key: Buffer;
  readonly range_end: Buffer;
}

export function addRoleCommands(program: Command, define: DefineCommand): void {
  const role = program.command('role').description('manage roles and their permissions');
  define(role, 'add <role>', 'create a role', async (session, name: string) => {
    await checkRoleName(name);
    await session.client.cluster.call('roleAdd', { name });
    session.show({ role: name }, [`role ${name} created`]);
  });
  define(role, 'list', 'list all roles', async (session) => {
    const { roles } = await session.client.cluster.call('roleList', {});
    session.show(roles, roles);
  });
  define(role, 'get <role>', 'print the permissions of a role', async (session, name: string) => {
    const { json, lines } = await describeRole(session, name);
    session.show(json, lines);
  });
  addRangeOptions(define(role, 'grant-permission <role>', 'grant access to keys', grant))
    .addArgument(new Argument('<access>', 'kind of access').choices(accessNames))
    .arguments('<key> [range-end]');
  addRangeOptions(
    define(role, 'revoke-permission <role> <key> [range-end]', 'revoke access to keys', revoke),
  );
  define(role, 'delete <role>', 'delete a role', async (session, name: string) => {
    await session.client.cluster.call('roleDelete', { role: name });
    session.show({ role: name }, [`role ${name} deleted`]);
  });
}

/** The store accepts any name, but the config center ignores a role that it cannot parse. */
async function checkRoleName(role: string): Promise<void> {
  if (!role.startsWith('config:')) return;
  const { configRoles, parseGrant } = await import('@conclave/center-api');
  if (parseGrant(role) !== undefined) return;
  throw new Error(
    `${role} would grant nothing in the config center, so it was not created; name such a role config:ROLE:ENV/APP/NAMESPACE, where ROLE is one of ${configRoles.join(', ')}`,
  );
}

export async function describeRole(
  { client }: OperatorSession,
  role: string,
): Promise<{ readonly json: object; readonly lines: readonly string[] }> {
  const { perm } = await client.cluster.call('roleGet', { role }).catch((error: unknown) => {
    // The role root can be granted without being created.
    if (role === 'root' && isSdkError(error) && error.reason === 'RoleNotFound') return { perm: [] };
    throw error;
  });
  const permissions = perm.map((each) => ({ access: accessNames[each.permType], ...rangeJson(each) }));
  const lines =
    role === 'root'
      ? ['  full access']
      : perm.map((each) => `  ${accessNames[each.permType]} on ${rangeText(each)}`);
  return { json: { role, permissions }, lines: [`role ${role}`, ...lines] };
}

async function grant(
  session: OperatorSession,
  role: string,
  access: string,
  key: string,
  end: string | undefined,
  flags: RangeFlags,
): Promise<void> {
  const range = rangeOf(key, end, flags);
  const perm = { permType: accessNames.indexOf(access), ...range };
  await session.client.cluster.call('roleGrantPermission', { name: role, perm });
  session.show({ role, access, ...rangeJson(range) }, [
    `${access} on ${rangeText(range)} granted to role ${role}`,
  ]);
}

async function revoke(
  session: OperatorSession,
  role: string,
  key: string,
  end: string | undefined,
  flags: RangeFlags,
): Promise<void> {
  const range = rangeOf(key, end, flags);
  await session.client.cluster.call('roleRevokePermission', { role, ...range });
  session.show({ role, ...rangeJson(range) }, [`access to ${rangeText(range)} revoked from role ${role}`]);
}

function rangeOf(text: string, end: string | undefined, flags: RangeFlags): KeyRange {
  selectionOf(text, end, flags);
  const key = text === '' ? unbounded : Buffer.from(text);
  if (flags.fromKey || (flags.prefix && text === '')) return { key, range_end: unbounded };
  return { key, range_end: flags.prefix ? prefixEnd(key) : Buffer.from(end ?? '') };
}

/** UTF-8 never contains 0xff, so the last byte of a typed prefix cannot overflow. */
function prefixEnd(prefix: Buffer): Buffer {
  return Buffer.concat([prefix.subarray(0, -1), Buffer.of((prefix.at(-1) ?? 0) + 1)]);
}

function rangeText({ key, range_end: end }: KeyRange): string {
  if (end.length === 0) return `key ${textOf(key)}`;
  if (unbounded.equals(end)) return unbounded.equals(key) ? 'all keys' : `keys from ${textOf(key)}`;
  return prefixEnd(key).equals(end) ? `prefix ${textOf(key)}` : `range [${textOf(key)}, ${textOf(end)})`;
}

function rangeJson({ key, range_end: end }: KeyRange): object {
  return { ...jsonField('key', key), ...(end.length === 0 ? {} : jsonField('rangeEnd', end)) };
}
