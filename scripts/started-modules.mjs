// Finds the modules that run on their own. A bundle needs an entry for each of them.
// Their paths are relative to the sources, by default the server's, and have no extension.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const serverSources = 'apps/server/src';

export const threadModules = () => modulesNamedBy(/workerUrl\(import\.meta\.url, '\.\/([\w-]+)\.js'/g);

export const processModules = (sources = serverSources) =>
  modulesNamedBy(/new URL\('\.\/([\w-]+)\.js'/g, sources);

function modulesNamedBy(pattern, sources = serverSources) {
  const paths = readdirSync(sources, { recursive: true }).filter(
    (path) => path.endsWith('.ts') && !/\.(?:spec|fixture|contract)\.ts$/.test(path),
  );
  return paths.flatMap((path) => {
    const text = readFileSync(join(sources, path), 'utf8');
    return [...text.matchAll(pattern)].map(([, name]) => join(path, '..', name));
  });
}
