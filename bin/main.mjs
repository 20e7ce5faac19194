import { disableDebugSignal, load } from './built-modules.mjs';
import { isClientCommand, normalize } from './command-line.mjs';
import { ignoreClosedPipes } from './output.mjs';
import { serve } from './server-command.mjs';

/** @param {readonly string[]} argv the command line after `conclave` */
export async function main(argv) {
  await disableDebugSignal();
  const words = normalize(argv);
  // A member does not wait for a parser that it does not use.
  if (words[0] === 'server') return serve(words);
  ignoreClosedPipes();
  if (isClientCommand(words)) return (await load.client()).runClientCommand(words);
  return (await import('./local-program.mjs')).runLocalCommand(words);
}
