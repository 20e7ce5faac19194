/** The one-time link for the first administrator, as it stands in the file. */
export interface AdministratorLink {
  readonly secret: string;
  /** Milliseconds since the Unix epoch. */
  readonly validUntil: number;
}

const format = /#([\w-]{43})\nIt is valid until (\S+)\./;

/** @param console The address of the console, which ends with a slash. */
export function writeLink(console: string, { secret, validUntil }: AdministratorLink): string {
  const until = new Date(validUntil).toISOString();
  return `${console}-/first-administrator#${secret}\nIt is valid until ${until}. After that, this file contains a new link.\n`;
}

/** Returns undefined when the text is not that of such a file. */
export function readLink(text: string): AdministratorLink | undefined {
  const [, secret, until = ''] = format.exec(text) ?? [];
  const validUntil = Date.parse(until);
  return secret === undefined || Number.isNaN(validUntil) ? undefined : { secret, validUntil };
}
