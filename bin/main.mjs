import { disableDebugSignal, load } from './built-modules.mjs';
import { isClientCommand, normalize } from './command-line.mjs';
import { currentConfigBundle, currentGetBundle } from './member-bundle.mjs';
import { ignoreClosedPipes } from './output.mjs';
import { serve } from './server-command.mjs';

/** @param {readonly string[]} argv the command line after `conclave` */
export async function main(argv) {
  await disableDebugSignal();
  const words = normalize(argv);
  // A member does not wait for a parser that it does not use.
  if (words[0] === 'server') return serve(words);
  ignoreClosedPipes();
  if (words[0] === 'config' && words[1] === 'get') return (await loadGet()).runGetCommand(words);
  const configBundle = words[0] === 'config' ? currentConfigBundle() : undefined;
  if (configBundle !== undefined) return requireBundle(configBundle).runConfigCommand(words);
  if (isClientCommand(words)) return (await load.client()).runClientCommand(words);
  return (await import('./local-program.mjs')).runLocalCommand(words);
}

/** @returns {ReturnType<typeof load.configGet>} */
async function loadGet() {
  const bundle = currentGetBundle();
  return bundle === undefined ? load.configGet() : requireBundle(bundle);
}

/** @param {URL} bundle */
function requireBundle(bundle) {
  // `import()` would scan the whole file for its exports, which doubles the command's CPU time.
  const { createRequire } = process.getBuiltinModule('node:module');
  return createRequire(bundle)(process.getBuiltinModule('node:url').fileURLToPath(bundle));
}
