/** A word of a command for a shell, exactly as it is. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** A name for the user of a program, such as `grpc-go` for `grpc-go/1.26.0`. */
export function userNameOf(program: string): string {
  const [name = ''] = program.split(/[/\s]/);
  return name.replace(/[^\w.-]/g, '') || 'client';
}

export const wayBack = 'conclave --user root auth disable';
