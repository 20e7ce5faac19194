import { decodeText } from '@conclave/config-model';
import { withoutLineEnd } from './connection/credentials.js';
import { UsageError } from './exit-codes.js';
import { type InteractiveTerminal } from './terminal.js';

/** Without a given password, prompts for one or reads standard input. @throws UsageError */
export async function newPassword(
  terminal: InteractiveTerminal,
  name: string,
  given: string | undefined,
): Promise<string> {
  const password = withoutLineEnd(given ?? (await readPassword(terminal, name)));
  if (password === '') throw new UsageError('the password is empty; nothing was changed');
  if (/[\r\n]/.test(password)) throw new UsageError('the password has several lines; nothing was changed');
  return password;
}

async function readPassword(terminal: InteractiveTerminal, name: string): Promise<string> {
  if (!terminal.isInputTerminal) {
    const input = await terminal.readInput();
    try {
      return decodeText(input);
    } catch {
      throw new UsageError('the password is not UTF-8 text; nothing was changed');
    }
  }
  const password = await terminal.askSecret(`New password of ${name}: `);
  if (password === (await terminal.askSecret('Repeat the password: '))) return password;
  throw new UsageError('the passwords do not match; nothing was changed');
}
