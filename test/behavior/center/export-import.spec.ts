import { readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import {
  archivedFiles,
  ExistingNames,
  exportFiles,
  planImport,
  readExport,
  readSource,
  writeArchive,
  writeImport,
} from '@conclave/center-api/archive';
import {
  type DocumentFormat,
  familyOf,
  formatRef,
  isImportableName,
  type NamespaceId,
  renderDocument,
} from '@conclave/config-model';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ImportFixture } from '../import-fixture.js';

interface Generated extends NamespaceId {
  readonly format: DocumentFormat;
  readonly content: string;
  readonly isPublic: boolean;
  readonly description: string;
  readonly extends: readonly string[];
}

const numRuns = process.env['CONCLAVE_FULL'] === '1' ? 100 : 6;
const timeout = numRuns * 100_000;
const keys = ['a', 'b', 'c'];
const pieces = [
  'a',
  'A',
  '.',
  '..',
  '/',
  '\\',
  '%',
  '%41',
  '+default+',
  ' ',
  'con',
  '_GROUP',
  '界',
  'e\u0301',
  '\x1b',
  '~',
  '.yaml',
  'x'.repeat(60),
  '配'.repeat(28),
];
const name = fc
  .array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 3 })
  .map((each) => each.join(''))
  .filter((each) => isImportableName(`${each}000`) && isImportableName(each));
const text = fc.string({ unit: fc.constantFrom(...'a1 #:=\\"\n\r\0\uFEFF界'), maxLength: 5 });
const namespaces = fc.uniqueArray(
  fc.record({
    appAt: fc.nat(1),
    namespace: name,
    format: fc.constantFrom<DocumentFormat>('yaml', 'json', 'properties', 'text'),
    tree: fc.dictionary(fc.constantFrom(...keys), text, { noNullPrototype: true }),
    text,
    isPublic: fc.boolean(),
  }),
  { minLength: 3, maxLength: 8, selector: ({ namespace }) => namespace },
);

let runs = 0;
/** Names carry the number of the run, because all runs share two stores. */
const stores = fc
  .tuple(name, fc.tuple(name, name), namespaces)
  .map(([env, apps, given]) => (): readonly Generated[] => {
    runs += 1;
    const documents: Generated[] = [];
    for (const { appAt, namespace, format, tree, text: plain, isPublic } of given) {
      const content = format === 'text' ? plain : renderDocument(format, new Map(Object.entries(tree)), tree);
      const bases = documents.filter(
        (base) =>
          base.isPublic &&
          base.extends.length === 0 &&
          format !== 'text' &&
          familyOf(base.format) === familyOf(format),
      );
      const id = { env: `${env}${runs}`, app: `${runs}${apps[appAt] ?? ''}`, namespace };
      documents.push({
        ...id,
        format,
        content,
        isPublic,
        description: `about ${namespace}`,
        extends: bases.map(formatRef),
      });
    }
    return documents;
  });

describe('export, then import into another store', () => {
  const source = new ImportFixture().use();
  const target = new ImportFixture().use();

  async function release({ api }: ImportFixture, documents: readonly Generated[]): Promise<void> {
    for (const { env, app, namespace } of documents)
      await api.release({ env, documents: [{ app, namespace }] });
  }

  async function publish(documents: readonly Generated[]): Promise<void> {
    const names = await ExistingNames.read(source.api);
    for (const document of documents) {
      const { format, content, isPublic, description } = document;
      await names.make(
        document,
        { format, isPublic, description, isImported: true },
        { isProduction: true, appDescription: 'an app' },
      );
      await source.api.saveDraft(document, { format, content, extends: document.extends, seen: '0' });
    }
    await release(source, documents);
  }

  async function copy(env: string): Promise<void> {
    const zip = writeArchive(exportFiles(await readExport(source.api, { env })));
    const files = await archivedFiles('export.zip', new Blob([new Uint8Array(zip)]));
    const read = await readSource(target.api, files ?? [], { env: 'dev', envs: ['dev'] });
    const plan = await planImport(target.api, read.documents, { env: 'dev', create: true });
    const { rejected } = await writeImport(target.api, plan);
    expect([...read.skipped, ...read.rejected, ...rejected]).toEqual([]);
  }

  async function observed(store: ImportFixture, documents: readonly Generated[]): Promise<unknown> {
    const { env } = documents[0];
    const values = await Promise.all(
      documents.map((each) => store.read(each, each.format === 'text' ? [''] : keys)),
    );
    const { manifest } = await readExport(store.api, { env });
    return { values, manifest: manifest.render() };
  }

  it('keeps the files of the CLI inside their folder, and escapes their names in the terminal', async () => {
    const settings = {
      format: 'json',
      content: '{}',
      isPublic: false,
      description: 'a',
      extends: [],
    } as const;
    const documents = ['../../../package', 'x\x1b[31m'].map((namespace) => ({
      env: 'cli',
      app: 'shop',
      namespace,
      ...settings,
    }));
    await publish(documents);
    const parent = source.folder();
    const folder = join(parent, 'export');
    const { stdout } = await source.config('export', folder, '--env', 'cli');
    expect(stdout.toString()).toContain('2 files');
    expect(stdout.toString()).not.toContain('\x1b');
    expect(readdirSync(parent)).toEqual(['export']);
    expect((await target.import(folder, '--env', 'cli', '--create')).code).toBe(0);
    await release(target, documents);
    expect(await observed(target, documents)).toEqual(await observed(source, documents));
    symlinkSync(folder, join(parent, 'shop'));
    const linked = await source.config('export', parent, '--env', 'cli');
    expect(linked.stderr).toMatch(/is a symbolic link; nothing was exported/);
  });

  it('gives every app the same values, and keeps names and settings', { timeout }, async () => {
    const property = fc.property(stores, async (generate) => {
      const documents = generate();
      await publish(documents);
      await copy(documents[0].env);
      await release(target, documents);
      expect(await observed(target, documents)).toEqual(await observed(source, documents));
    });
    await fc.assert(property, { seed: 24, numRuns, endOnFailure: true });
  });
});
