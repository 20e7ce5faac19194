import { checkStorage, load } from './built-modules.mjs';
import { ignoreClosedPipes } from './output.mjs';

/**
 * Flags are read by the server itself, because etcd allows forms that a general parser does not.
 * @param {readonly string[]} words
 */
export async function serve(words) {
  const argv = words.slice(words.indexOf('server') + 1);
  const { flagHelp, productVersion, runServer, serverVersion } = await load.server();
  if (argv.some((word) => /^--?(h|help)$/.test(word))) {
    ignoreClosedPipes();
    const introduction =
      "Usage: conclave server [--flag=value …]\n\nrun a cluster member; accepts etcd's flags";
    process.stdout.write(`${introduction}\n\n${flagHelp()}\n`);
  } else if (argv.some((word) => /^--?version$/.test(word))) {
    ignoreClosedPipes();
    process.stdout.write(`conclave ${productVersion} (etcd ${serverVersion})\n`);
  } else {
    await checkStorage();
    await runServer(argv);
  }
}
