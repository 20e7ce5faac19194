import { createHash } from 'node:crypto';
import { win32 } from 'node:path';

/** Enough for `npm run start`, and for `node --import tsx main.ts`. */
const wordsMax = 3;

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
  const names = words.filter((word) => !/^(-|\d+$)/.test(word)).map((word) => win32.basename(word));
  return createHash('sha256')
    .update(JSON.stringify(names.slice(0, wordsMax)))
    .digest('hex')
    .slice(0, 8);
}
