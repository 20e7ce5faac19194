import { createHash } from 'node:crypto';
import { win32 } from 'node:path';

/** Enough for `yarn workspace api run start`. */
const wordsMax = 5;
/** Node.js takes their values before the script. */
const moduleFlag = /^(?:-r|--require|--import|--(?:experimental-)?loader|--env-file)$/;

/**
 * Identifies what a process runs, so that the center can distinguish a server from a migration of the same app. It stays
 * the same across builds and machines, so it has no folders, flags or numbers.
 *
 * @param args those after the script. For `conclave run`, the command after `--` counts instead of the script.
 */
export function scriptIdOf(script: string, args: readonly string[]): string {
  const [subcommand = ''] = args;
  const words = args.includes('--')
    ? args.slice(args.indexOf('--') + 1)
    : [script, ...(/^[a-z:-]+$/i.test(subcommand) ? [subcommand] : [])];
  return createHash('sha256')
    .update(JSON.stringify(namesIn(words).slice(0, wordsMax)))
    .digest('hex')
    .slice(0, 8);
}

function namesIn(words: readonly string[]): readonly string[] {
  const names: string[] = [];
  for (const [at, word] of words.entries()) {
    const previous = words[at - 1] ?? '';
    // After the script, a flag's value with a digit is usually the address or name of one instance.
    const isOfInstance = names.length >= 2 && previous.startsWith('-') && /\d/.test(word);
    if (!/^(-|\d+$)/.test(word) && !moduleFlag.test(previous) && !isOfInstance)
      names.push(win32.basename(word));
  }
  return names;
}
