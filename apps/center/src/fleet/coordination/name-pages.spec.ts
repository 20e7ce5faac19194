import { fakeConclave } from '@conclave/client/testing';
import {
  escapeScopedName,
  parseScopedKey,
  parseScopedName,
  unescapeScopedName,
} from '@conclave/config-model';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { scanFolders } from './folder-scan.js';
import { pageOf } from './name-finder.js';

const segment = fc
  .array(fc.constantFrom('a', 'é', '-', '%', '%25', '%2F', '%2f', '%41', '2F'), { maxLength: 4 })
  .map((parts) => parts.join(''));

describe('a list of names', () => {
  it('has only the spelling of each name that the SDK writes', async () => {
    const check = (text: string): void => {
      const name = unescapeScopedName(text);
      expect(parseScopedName(text)).toBe(text !== '' && escapeScopedName(name) === text ? name : undefined);
    };
    await fc.assert(fc.property(segment, check), { seed: 1, numRuns: 500 });
  });

  it('has each key under the scope, folder and name that it has when parsed alone', async () => {
    const client = fakeConclave().client();
    onTestFinished(() => client.close());
    const prefix = '/conclave/scopes/prod/';
    const parts = fc.tuple(
      fc.constantFrom('a/', 'ab/', '_env/'),
      fc.constantFrom('locks/', 'locks2/', 'rwlocks/', 'topics/'),
      segment,
      fc.constantFrom('', '/', '/1', '/read/2', '.ceded'),
    );
    for (const key of await fc.sample(parts, { seed: 1, numRuns: 300 }))
      await client.kv.put(prefix + key.join(''), '');
    const expected = (await client.kv.range(prefix, { prefix: true })).entries.flatMap(({ key }) => {
      const parsed = parseScopedKey(key);
      return parsed === undefined || parsed.folder === 'topics' ? [] : [parsed];
    });
    const range = { prefix, keyPrefix: '', folders: ['locks', 'rwlocks'] } as const;
    const { names } = await scanFolders(client.kv, range, { pageSize: 7 });
    const found = names.flatMap(({ entries, prefix: own, ...name }) =>
      entries.map(({ key }) => ({ ...name, rest: key.slice(own.length) })),
    );
    expect(found).toEqual(expected);
    expect(found.length).toBeGreaterThan(20);
  });

  it('pages through unsorted names in key order', async () => {
    const keys = fc.uniqueArray(fc.string({ minLength: 1 }), { maxLength: 60, size: 'max' });
    const check = async (found: string[], limit: number): Promise<void> => {
      const listed: string[] = [];
      for (let after: string | undefined = ''; after !== undefined;) {
        const query: Parameters<typeof pageOf>[1] = { after, limit, incomplete: [] };
        const page = await pageOf(found, query, String, (items) => Promise.resolve(items));
        listed.push(...page.items);
        after = page.next;
      }
      expect(listed).toEqual(found.toSorted());
    };
    await fc.assert(fc.property(keys, fc.integer({ min: 1, max: 6 }), check), { seed: 1 });
  });
});
