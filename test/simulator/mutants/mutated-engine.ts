import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'esbuild';
import { createWorkspace, mutate, readMutant, readMutants, repository } from './mutants.js';

/**
 * Makes a copy of the built engine with a planted mistake.
 *
 * @param name The name of a mutant, or the path of a patch.
 * @returns its folder, which replaces `apps/server/dist`. The caller removes it.
 * @throws Error when there is no mutant of this name, or its patch no longer fits.
 */
export function build(name: string): string {
  const mutants = readMutants();
  const mutant = name.endsWith('.patch') ? readMutant(name) : mutants.find((each) => each.name === name);
  const names = mutants.map((each) => each.name).join(', ');
  if (mutant === undefined) throw new Error(`there is no mutant "${name}"; there are ${names}`);
  const sources = mutate(mutant);
  const root = createWorkspace();
  const filter = (path: string): boolean => !/\.(map|d\.ts|spec\.js)$/.test(path);
  cpSync(join(repository, 'apps/server/dist/engine'), join(root, 'engine'), { recursive: true, filter });
  for (const [path, source] of sources) {
    const { code } = transformSync(source, { loader: 'ts', target: 'es2023' });
    const built = path.replace('apps/server/src/', '').replace(/\.ts$/, '.js');
    writeFileSync(join(root, built), code);
  }
  return root;
}
