import { type CreateWebhook } from '@conclave/center-api';
import { UsageError } from '../../exit-codes.js';
import { type InteractiveTerminal } from '../../terminal.js';
import { pipedText } from '../secrets/secret-commands.js';

export interface CredentialFlags {
  readonly signingSecretStdin?: boolean;
  readonly authorizationStdin?: boolean;
}

/** Reads credentials from stdin, one per line, so that they appear in no command line or shell history. */
export async function readWebhookCredentials(
  terminal: InteractiveTerminal,
  url: string,
  flags: CredentialFlags,
): Promise<Pick<CreateWebhook, 'url' | 'signingSecret' | 'authorization'>> {
  const wanted = [
    { field: 'url', label: 'URL', isRead: url === '-' },
    { field: 'signingSecret', label: 'signing secret', isRead: flags.signingSecretStdin },
    { field: 'authorization', label: 'Authorization header', isRead: flags.authorizationStdin },
  ].filter(({ isRead }) => isRead === true);
  if (wanted.length === 0) return { url };
  const labels = wanted.map(({ label }) => label);
  const lines = (await readLines(terminal, labels)).map((line) => line.trim());
  if (lines.length !== wanted.length || lines.includes(''))
    throw new UsageError(`stdin must have one line for each of: ${labels.join(', ')}; nothing was changed`);
  return { url, ...Object.fromEntries(wanted.map(({ field }, at) => [field, lines[at]])) };
}

async function readLines(
  terminal: InteractiveTerminal,
  labels: readonly string[],
): Promise<readonly string[]> {
  if (!terminal.isInputTerminal) return (await pipedText(terminal)).trimEnd().split('\n');
  const lines: string[] = [];
  for (const label of labels) lines.push(await terminal.askSecret(`Enter the ${label}: `));
  return lines;
}
