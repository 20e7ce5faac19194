// Finds the modules of the server that run on their own. A bundle needs an entry for each of them.
// Their paths begin in the server's sources, and have no extension.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const sources = 'apps/server/src';

export const threadModules = () => modulesNamedBy(/workerUrl\(import\.meta\.url, '\.\/([\w-]+)\.js'/g);

export const processModules = () => modulesNamedBy(/new URL\('\.\/([\w-]+)\.js'/g);

function modulesNamedBy(pattern) {
  const paths = readdirSync(sources, { recursive: true }).filter(
    (path) => path.endsWith('.ts') && !/\.(?:spec|fixture|contract)\.ts$/.test(path),
  );
  return paths.flatMap((path) => {
    const text = readFileSync(join(sources, path), 'utf8');
    return [...text.matchAll(pattern)].map(([, name]) => join(path, '..', name));
  });
}
