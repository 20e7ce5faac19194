import { spawnSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createWorkspace, type Mutant, mutate, repository } from './mutants.js';

const engine = 'apps/server/src/engine';

/**
 * Type-checks the mutants in one run of the compiler. Mutants that change different files share a copy of the engine.
 *
 * @returns one line per type error, which starts with the mutant's name.
 * @throws Error if a patch does not apply, or if the compiler fails for another reason.
 */
export function typeErrors(mutants: readonly Mutant[]): string[] {
  const batches = batchesOf(mutants);
  const root = createWorkspace();
  try {
    for (const [index, batch] of batches.entries()) copyEngine(join(root, String(index)), batch);
    const config = {
      extends: join(repository, 'tsconfig.base.json'),
      // Without the condition `conclave-source`, libraries resolve to their built declarations.
      compilerOptions: {
        noEmit: true,
        composite: false,
        incremental: false,
        declaration: false,
        customConditions: [],
      },
    };
    writeFileSync(join(root, 'tsconfig.json'), JSON.stringify(config));
    const compiler = join(repository, 'node_modules/.bin/tsc');
    const { status, stdout, stderr } = spawnSync(compiler, ['--pretty', 'false', '--singleThreaded'], {
      cwd: root,
      encoding: 'utf8',
    });
    const errors = [...stdout.matchAll(/^(\d+)\/([^(]+)(.*)$/gm)];
    if (status !== 0 && errors.length === 0) throw new Error(`the compiler failed: ${stdout}${stderr}`);
    return errors.map(([, index, path, message]) => {
      const batch = batches[Number(index)];
      const owner = batch.find((mutant) => changes(mutant, path));
      return `${owner?.name ?? batch.map(({ name }) => name).join(' or ')}: ${path}${message}`;
    });
  } finally {
    rmSync(root, { recursive: true });
  }
}

function changes({ files }: Mutant, path: string): boolean {
  return files.some((file) => file.path === path);
}

function batchesOf(mutants: readonly Mutant[]): Mutant[][] {
  const batches: Mutant[][] = [];
  for (const mutant of mutants) {
    const overlaps = (other: Mutant): boolean => other.files.some(({ path }) => changes(mutant, path));
    const batch = batches.find((others) => !others.some(overlaps));
    if (batch === undefined) batches.push([mutant]);
    else batch.push(mutant);
  }
  return batches;
}

function copyEngine(folder: string, mutants: readonly Mutant[]): void {
  const filter = (path: string): boolean => !path.endsWith('.spec.ts');
  cpSync(join(repository, engine), join(folder, engine), { recursive: true, filter });
  for (const mutant of mutants) {
    for (const [path, source] of mutate(mutant)) writeFileSync(join(folder, path), source);
  }
}
