import { existsSync, mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { applyPatch, parsePatch, type Patch } from './patch.js';

/** A mistake that can be planted into a copy of the engine. */
export interface Mutant extends Patch {
  readonly name: string;
  /** The path of the patch. */
  readonly file: string;
  /**
   * The name of a scenario whose world is used for the search. For mistakes that drawn worlds hardly ever
   * show.
   */
  readonly world: string | undefined;
}

/** The root of the repository. It is found from the sources and from the built files. */
export const repository = rootAbove(dirname(fileURLToPath(import.meta.url)));

function rootAbove(folder: string): string {
  return existsSync(join(folder, 'package-lock.json')) ? folder : rootAbove(dirname(folder));
}

const patches = join(repository, 'test/simulator/mutants');

export function readMutants(): Mutant[] {
  const files = readdirSync(patches).filter((name) => name.endsWith('.patch'));
  return files.sort().map((file) => readMutant(join(patches, file)));
}

export function readMutant(file: string): Mutant {
  const patch = parsePatch(readFileSync(file, 'utf8'));
  const world = /^World: (\S+)$/m.exec(patch.story)?.[1];
  return { ...patch, name: basename(file, '.patch'), file, world };
}

/** Returns the changed sources of a mutant, by path. @throws Error when the patch no longer fits. */
export function mutate({ name, files }: Mutant): Map<string, string> {
  const sources = new Map<string, string>();
  for (const file of files) {
    const before = sources.get(file.path) ?? readFileSync(join(repository, file.path), 'utf8');
    try {
      sources.set(file.path, applyPatch(before, file));
    } catch (error) {
      throw new Error(`the mutant ${name} does not apply`, { cause: error });
    }
  }
  return sources;
}

/** Creates a temporary folder whose modules can import the repository's packages. The caller removes it. */
export function createWorkspace(): string {
  const root = mkdtempSync(join(tmpdir(), 'conclave-mutant-'));
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  return root;
}
