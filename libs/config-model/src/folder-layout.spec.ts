import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fileOf, FolderPaths, placeOf } from './folder-layout.js';
import { FolderManifest } from './folder-manifest.js';
import { isImportableName } from './keyspace/names.js';

const id = (namespace: string, app = 'shop') => ({ env: 'dev', app, namespace });

describe('the path of a document', () => {
  it.each([
    [id('billing'), 'shop/dev/billing.yaml'],
    [id('订单.yml', 'DEFAULT_GROUP'), 'DEFAULT_GROUP/dev/订单.yml.yaml'],
    [id('../../package'), 'shop/dev/%2E.%2F..%2Fpackage.yaml'],
    [id('a:1\u001b[2J'), 'shop/dev/a%3A1%1B[2J.yaml'],
    [id('nul'), 'shop/dev/%6E%75%6C.yaml'],
  ])('of %j is %s', (name, file) => expect(fileOf(name, 'yaml')).toBe(file));

  it('is portable, distinct regardless of case, and reversible', async () => {
    const parts = [...'aA./\\%~# :\n\u202eéß订', 'e\u0301', '%41', '..', '.bak', '4913', 'x'.repeat(125)];
    const name = fc.string({ unit: fc.constantFrom(...parts), maxLength: 3 }).filter(isImportableName);
    const ids = fc.uniqueArray(
      fc.record({ env: fc.constantFrom('dev', 'DEV'), app: name, namespace: name }),
      {
        selector: (each) => JSON.stringify(each),
      },
    );
    const property = fc.property(ids, (generated) => {
      const paths = new FolderPaths();
      const files = [...generated, id('Db'), id('db'), id('db', 'Shop')].map((each) => {
        const file = paths.assign(each, 'properties');
        expect(file).toMatch(/^(?:[^./][^/\\:\p{C}]*(?<![. ])(?:\/|$)){3}$/u);
        for (const part of file.split('/')) expect(new TextEncoder().encode(part).length).toBeLessThan(256);
        const listed = file.includes('%~') ? each : undefined;
        expect(placeOf(file, 'other', listed)).toMatchObject({ id: { ...each } });
        return file.normalize().toLowerCase();
      });
      expect(new Set(files).size).toBe(files.length);
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it('does not collide with a file of an earlier export', () => {
    expect(new FolderPaths(['shop/dev/DB.yaml']).assign(id('db'), 'yaml')).toBe('shop/dev/%64%62.yaml');
  });

  it('is not read under a shortened name', () => {
    expect(placeOf(fileOf(id('x'.repeat(255)), 'yaml'), 'dev')).toMatchObject({ cause: 'name' });
  });
});

describe('a manifest', () => {
  const entry = { ...id('db'), file: 'shop/dev/db.yaml', extends: ['platform/db'] };
  const parse = (value: unknown) => FolderManifest.parse(new TextEncoder().encode(JSON.stringify(value)));

  it('applies to a file that was moved to another environment', () => {
    expect(parse({ version: 1, documents: [entry] }).settingsOf({ ...id('db'), env: 'qa' })).toEqual(entry);
  });

  it.each([
    [{ version: 2 }, 'newer Conclave'],
    [{ apps: {} }, 'apps must be a list'],
    [{ documents: [null] }, 'documents[0].file must be a string'],
    [{ documents: [{ ...entry, isPublic: 'no' }] }, 'isPublic must be a boolean'],
    [{ documents: [{ ...entry, file: '../db.yaml' }] }, 'file does not match'],
    [{ documents: [{ ...entry, extends: ['db'] }] }, 'app/namespace'],
  ])('with %j is rejected', (fields, message) => {
    expect(() => parse({ version: 1, ...fields })).toThrow(message);
  });
});
