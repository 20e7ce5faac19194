import { serverVersion } from './engine/requests/version.js';
import { type Environment } from './options/environment.js';
import { flagHelp } from './options/help.js';
import { OptionsError } from './options/options-error.js';
import { readOptions, type ParsedOptions } from './options/server-options.js';
import { optionsDisk } from './start/options-disk.js';
import { productVersion } from './start/product-version.js';
import { StorageThreads } from './start/storage-threads.js';

export { flagHelp, productVersion, serverVersion };

/** The exit code for a command line that cannot be used. */
const exitUsage = 2;

/**
 * Runs a member until a signal ends it: `conclave server`. Mistakes in the options are all written to stderr,
 * and end the process with code 2.
 *
 * @param argv the words after `conclave server`.
 */
export async function runServer(argv: readonly string[], env: Environment = process.env): Promise<void> {
  const read = readOrExit(argv, env);
  if (read === undefined) return;
  // The threads start while this one loads the rest of the program.
  const threads = new StorageThreads();
  const { runMember } = await import('./start/run-member.js');
  await runMember(read, env, threads);
}

function readOrExit(argv: readonly string[], env: Environment): ParsedOptions | undefined {
  try {
    return readOptions({ argv, env, disk: optionsDisk });
  } catch (error) {
    if (!(error instanceof OptionsError)) throw error;
    process.stderr.write(`${error.message}\n`);
    process.exitCode = exitUsage;
    return undefined;
  }
}
