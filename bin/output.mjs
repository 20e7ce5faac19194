import { load } from './built-modules.mjs';

/**
 * Only such a command line can request JSON. The others do not wait for apps/cli to load.
 * @param {readonly string[]} words
 */
export function mentionsJson(words) {
  return words.some((word) => word.endsWith('json'));
}

/**
 * Runs a command that writes text to the given streams, and sets its exit code.
 * @param {readonly string[]} words
 * @param {import('../apps/cli/src/text-as-json.js').TextCommand} run
 */
export async function runText(words, run) {
  process.exitCode = await (mentionsJson(words)
    ? (await load.client()).runTextCommand(words, run)
    : run(process));
}

/** A reader such as `head` may close the pipe early. The command still finishes, because it may be a release. */
export function ignoreClosedPipes() {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (/** @type {NodeJS.ErrnoException} */ error) => {
      if (error.code !== 'EPIPE') throw error;
    });
  }
}
