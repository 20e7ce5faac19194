import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';
import { javaScriptOf } from './page-program.js';

/**
 * Writes the complete files of a Markdown page into a folder. The folder is inside the repository, so that
 * the files find the same packages as the tests.
 */
export class PageFiles {
  private readonly folder: string;
  private readonly files: readonly (readonly [name: string, code: string])[];

  /**
   * @param use separates folders. Node caches imported modules by path, even if the file is written again.
   * @param continuation a page with further files of the same program.
   */
  constructor(page: string, use = 'all', continuation?: string) {
    const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
    const text = read(page) + (continuation === undefined ? '' : read(continuation));
    this.files = [...text.matchAll(/^```ts\n\/\/ (\S+)\n([^]*?)^```$/gm)].map(
      ([, name = '', code = '']) => [name, code] as const,
    );
    this.folder = join(repositoryRoot, `test/e2e/sdk/.${basename(page)}-${use}-${process.pid}`);
  }

  /** Writes all files, after replacing parts that must differ, such as the address of a server. */
  place(changed: (code: string) => string = (code) => code): void {
    mkdirSync(this.folder, { recursive: true });
    for (const [name, code] of this.files) writeFileSync(join(this.folder, name), changed(code));
  }

  /** Like `place`, but writes `.js` files, which another process can import. */
  placeCompiled(changed: (code: string) => string): void {
    mkdirSync(this.folder, { recursive: true });
    for (const [name, code] of this.files)
      writeFileSync(this.pathOf(name.replace(/\.ts$/, '.js')), javaScriptOf(changed(code)));
  }

  pathOf(name: string): string {
    return join(this.folder, name);
  }

  load<T>(name: string): Promise<T> {
    return import(this.pathOf(name)) as Promise<T>;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

let loadedSamples = 0;

/**
 * Runs a sample without a file name as a module, and returns its exports. The caller completes a fragment first.
 *
 * @param given the variables that the sample uses without declaring them.
 */
export async function loadSample<T>(code: string, given: object = {}): Promise<T> {
  const name = `.sample-${process.pid}-${(loadedSamples += 1)}.ts`;
  const file = join(repositoryRoot, 'test/e2e/sdk', name);
  Reflect.set(globalThis, name, given);
  writeFileSync(file, `const { ${Object.keys(given).join(', ')} } = globalThis['${name}'];\n${code}`);
  try {
    return (await import(file)) as T;
  } finally {
    rmSync(file);
    Reflect.deleteProperty(globalThis, name);
  }
}
