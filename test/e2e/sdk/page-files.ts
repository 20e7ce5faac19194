import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readPage } from '../../docs/markdown.js';
import { type Sample } from '../../docs/samples.js';
import { repositoryRoot } from '../../members/member-process.js';

type PageFile = readonly [name: string, code: string];

function fileOfSample({ code, location }: Sample): PageFile {
  const name = /^\/\/ (\S+)\n/.exec(code)?.[1];
  if (name === undefined) throw new Error(`${location} does not begin with a comment that names its file`);
  return [name, code];
}

function filesOfPage(page: string): PageFile[] {
  const blocks = readPage(page).matchAll(/^```ts.*\n\/\/ (\S+)\n([^]*?)^```$/gm);
  return [...blocks].map(([, name, code]) => [name, code]);
}

/**
 * Writes complete files of the manual into a folder. The folder is inside the repository, so that the files find the
 * same packages as the tests.
 */
export class PageFiles {
  private readonly folder: string;
  private readonly files: readonly PageFile[];

  /**
   * @param source samples whose first line is a comment with their file name, or a page.
   * @param use separates folders. Node caches imported modules by path, even if the file is written again.
   * @param continuation a page with further files of the same program.
   */
  constructor(source: readonly Sample[] | string, use = 'all', continuation?: string) {
    const page = typeof source === 'string' ? source : source[0].page;
    this.files =
      typeof source === 'string'
        ? [page, continuation ?? []].flat().flatMap(filesOfPage)
        : source.map(fileOfSample);
    this.folder = join(repositoryRoot, `test/e2e/sdk/.${basename(page)}-${use}-${process.pid}`);
  }

  /** Writes all files, after replacing parts that must differ, such as the address of a server. */
  place(changed: (code: string) => string = (code) => code): void {
    mkdirSync(this.folder, { recursive: true });
    for (const [name, code] of this.files) writeFileSync(join(this.folder, name), changed(code));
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
