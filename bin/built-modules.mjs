// The compiled modules that the launcher loads on demand. scripts/pack-server.mjs finds and rewrites their paths.
import { existsSync } from 'node:fs';
import { currentBundle } from './member-bundle.mjs';

export const load = {
  /** @returns {Promise<typeof import('../apps/server/src/main.js')>} */
  server: () => importBuilt(currentBundle() ?? new URL('../apps/server/dist/main.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/cli/src/main.js')>} */
  client: () => importBuilt(new URL('../apps/cli/dist/main.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/cli/src/get-main.js')>} */
  configGet: () => importBuilt(new URL('../apps/cli/dist/get-main.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/center/src/application/center-command.js')>} */
  center: () => importBuilt(new URL('../apps/center/dist/application/center-command.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/server/src/health-check/health-check.js')>} */
  health: () => importBuilt(new URL('../apps/server/dist/health-check/health-check.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/server/src/certificates/certs-command.js')>} */
  certs: () => importBuilt(new URL('../apps/server/dist/certificates/certs-command.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/server/src/init/init-command.js')>} */
  init: () => importBuilt(new URL('../apps/server/dist/init/init-command.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/server/src/restore/snapshot-command.js')>} */
  snapshot: () => importBuilt(new URL('../apps/server/dist/restore/snapshot-command.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/server/src/dev/dev-command.js')>} */
  dev: () => importBuilt(new URL('../apps/server/dist/dev/dev-command.js', import.meta.url)),
  /** @returns {Promise<typeof import('../apps/server/src/start/storage-check.js')>} */
  storageCheck: () => importBuilt(new URL('../apps/server/dist/start/storage-check.js', import.meta.url)),
};

/** @param {URL} entry */
async function importBuilt(entry) {
  if (existsSync(entry)) return import(entry.href);
  // An installation from a Git URL has the sources, but no build tools.
  const isInstalled = import.meta.url.includes('/node_modules/');
  process.stderr.write(
    isInstalled
      ? 'conclave was installed from source and is not built; clone the repository, run `npm run pack` there, and install dist/packages/*.tgz instead\n'
      : 'conclave is not built yet; run `npm start` in the repository to install dependencies, build and start it\n',
  );
  process.exit(1);
}

/** Call this before loading code that uses the storage engine. */
export async function checkStorage() {
  const problem = (await load.storageCheck()).storageProblem();
  if (problem === undefined) return;
  process.stderr.write(`${problem}\n`);
  process.exit(1);
}

export async function disableDebugSignal() {
  const entry = new URL('../apps/cli/dist/supervision/debug-signal.js', import.meta.url);
  // Help works in a checkout that is not built.
  if (!existsSync(entry)) return;
  /** @type {typeof import('../apps/cli/src/supervision/debug-signal.js')} */
  const signal = await import(entry.href);
  await signal.disableDebugSignal();
}
