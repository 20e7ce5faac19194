/** A word of a command for a shell, exactly as it is. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Which keys a user may read and change. `everything` also means users, members and snapshots. */
export type UserRights = { readonly prefix: string } | 'everything';

/**
 * The commands that make a user for an etcd client.
 *
 * @param isEnabled true while the store asks for logins, so that `conclave` needs one, too.
 */
export function userCommands(name: string, rights: UserRights, isEnabled: boolean): string {
  const command = (verb: string, ...words: readonly string[]): string => {
    // `conclave` takes a word that begins with `-` for an option.
    const isOption = words.some((word) => word.startsWith('-'));
    const start = isEnabled ? 'conclave --user root' : 'conclave';
    return [start, verb, ...(isOption ? ['--'] : []), ...words.map(shellWord)].join(' ');
  };
  const add = command('user add', name);
  if (rights === 'everything') return [add, command('user grant-role', name, 'root')].join('\n');
  return [
    command('role add', name),
    command('role grant-permission --prefix=true', name, 'readwrite', rights.prefix),
    add,
    command('user grant-role', name, name),
  ].join('\n');
}

/** A name for the user of a program, such as `grpc-go` for `grpc-go/1.26.0`. */
export function userNameOf(program: string): string {
  const [name = ''] = program.split(/[/\s]/);
  return name.replace(/[^\w.-]/g, '') || 'client';
}

export const wayBack = 'conclave --user root auth disable';
