import { readFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { pathToFileURL } from 'node:url';

/** How long modules are loaded before the event loop continues. */
const sliceMs = 5;
const moduleFile = /\.c?js$/;
/** Matches lines that occur only in ES modules. */
const esSyntax = /^(?:import|export)\b/m;
/**
 * Finds the modules that a CommonJS module needs when it is loaded: calls of `require` in lines without
 * indentation.
 */
const requirement = /^[^\s/*].*?\brequire\(['"]([^'"\n]+)['"]\)/gm;

/** The packages by name, each with an import that also works after bundling. */
export type PackageImports = Readonly<Record<string, () => Promise<unknown>>>;

/**
 * Loads packages one after the other, with turns of the event loop in between. Packages in CommonJS are
 * loaded file by file, each after the files that it needs. A single import would evaluate everything at once.
 * That takes a third of a second or more, in which a member neither sends nor answers heartbeats.
 *
 * This is only a preparation. Modules that it cannot find or load are left to the import that needs them.
 */
export async function preloadModules(packages: PackageImports): Promise<void> {
  const preloading = new Preloading();
  for (const [name, load] of Object.entries(packages)) {
    const path = pathOf(name);
    if (path !== undefined) await preloading.load(path);
    else await load();
    await new Promise((turn) => setImmediate(turn));
  }
}

/** Returns undefined for a missing package. So does the published bundle, which contains all of them. */
function pathOf(name: string): string | undefined {
  try {
    return createRequire(import.meta.url).resolve(name);
  } catch {
    return undefined;
  }
}

class Preloading {
  private readonly seen = new Set<string>();
  private readonly require = createRequire(import.meta.url);
  private sliceBegan = performance.now();

  async load(path: string): Promise<void> {
    if (this.seen.has(path) || !moduleFile.test(path)) return;
    this.seen.add(path);
    const source = await readFile(path, 'utf8');
    const isEs = esSyntax.test(source);
    if (!isEs) for (const needed of requirementsOf(path, source)) await this.load(needed);
    if (performance.now() - this.sliceBegan > sliceMs) {
      await new Promise((turn) => setImmediate(turn));
      this.sliceBegan = performance.now();
    }
    try {
      if (isEs) await import(pathToFileURL(path).href);
      else this.require(path);
    } catch {
      // The import that needs this module will report the error.
    }
  }
}

/** The files that a CommonJS module needs, as far as they can be recognised. */
function requirementsOf(path: string, source: string): string[] {
  const { resolve } = createRequire(path);
  const found: string[] = [];
  for (const [, name] of source.matchAll(requirement)) {
    if (isBuiltin(name)) continue;
    try {
      found.push(resolve(name));
    } catch {
      // The package is optional and not installed.
    }
  }
  return found;
}
