// Which unit specs have to run again: those that did not pass yet with what they, and all that they import, hold now.
import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '..');
const cacheFile = join(root, 'node_modules/.cache/conclave/passed-specs.json');
/** Changes of these concern every spec. */
const everywhere = ['package-lock.json', 'vitest.config.ts', 'tsconfig.base.json'];
const skipped = new Set(['node_modules', 'dist']);

/** Paths of all files below a folder, from the root of the repository. */
function walk(folder) {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return skipped.has(entry.name) ? [] : walk(path);
    return [path];
  });
}

const files = new Set(['libs', 'apps'].flatMap(walk));
const sources = new Map();

/** The text of a source with the sources that it names: by relative path, or by the name of a package of this repository. */
function sourceOf(path) {
  if (!sources.has(path)) {
    const text = readFileSync(join(root, path), 'utf8');
    const names = text.matchAll(/'((?:\.\.?\/|@conclave\/)[^'\n]+)'/g);
    const imports = [...names]
      .map(([, name]) => resolveName(path, name))
      .filter((found) => found !== undefined);
    sources.set(path, {
      digest: createHash('sha1').update(text).digest('hex'),
      imports: [...new Set(imports)],
    });
  }
  return sources.get(path);
}

function resolveName(from, name) {
  const path = name.startsWith('@conclave/')
    ? ofPackage(name)
    : relative(root, resolve(root, dirname(from), name));
  return [path, path.replace(/\.js$/, '.ts'), path.replace(/\.jsx?$/, '.tsx')].find((file) =>
    files.has(file),
  );
}

function ofPackage(name) {
  const [, folder, ...rest] = name.split('/');
  const home = `${['server', 'center'].includes(folder) ? 'apps' : 'libs'}/${folder}/src`;
  const entry = [home, ...rest].join('/');
  return files.has(`${entry}.ts`) ? `${entry}.ts` : `${entry}/index.ts`;
}

/** One digest over a spec, all that it reaches, and the data files beside it. */
function digestOf(spec) {
  const reached = new Set([spec]);
  for (const path of reached)
    for (const next of /\.tsx?$/.test(path) ? sourceOf(path).imports : []) reached.add(next);
  const folder = dirname(spec);
  for (const path of files)
    if (path.startsWith(`${folder}/`) && !/\.(tsx?|md)$/.test(path)) reached.add(path);
  const hash = createHash('sha1').update(process.version);
  for (const path of everywhere) hash.update(readFileSync(join(root, path)));
  for (const path of [...reached].sort()) hash.update(path).update(sourceOf(path).digest);
  return hash.digest('hex');
}

function readPassed() {
  try {
    return JSON.parse(readFileSync(cacheFile, 'utf8'));
  } catch {
    return {};
  }
}

const digests = new Map(
  [...files].filter((path) => path.endsWith('.spec.ts')).map((path) => [path, digestOf(path)]),
);

export const specCount = digests.size;

export function changedSpecs() {
  const passed = readPassed();
  return [...digests.keys()].filter((spec) => passed[spec] !== digests.get(spec));
}

/** Remembers what passed, from the JSON report of vitest. */
export function remember(reportFile) {
  const passed = readPassed();
  for (const { name, status } of JSON.parse(readFileSync(reportFile, 'utf8')).testResults) {
    const spec = relative(root, name);
    if (!digests.has(spec)) continue;
    if (status === 'passed') passed[spec] = digests.get(spec);
    else delete passed[spec];
  }
  mkdirSync(dirname(cacheFile), { recursive: true });
  writeFileSync(cacheFile, JSON.stringify(passed));
}
