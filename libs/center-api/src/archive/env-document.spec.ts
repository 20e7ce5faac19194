import { parseDocument, plainPath } from '@conclave/config-model';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CenterClient } from '../center-client.js';
import { readSource, singleFile, type SourceOptions } from './archive.js';
import { inFormat } from './env-document.js';

/** Only an Apollo source sends requests while it is read. */
const center = new CenterClient({ url: 'http://127.0.0.1:1', author: { kind: 'person', name: 'Ann' } });
const read = (
  path: string,
  content: string | Uint8Array<ArrayBuffer> = 'A=1',
  options: Partial<SourceOptions> = {},
) =>
  readSource(center, [singleFile(path, new Blob([content]))], {
    env: 'prod',
    app: 'shop',
    isSingleFile: true,
    ...options,
  });

describe('a .env file', () => {
  it.each([
    ['.env', 'env'],
    ['.env.production', 'env'],
    ['.env.production.local', 'env'],
    ['production.env', 'env'],
    ['billing.env', 'billing'],
  ])('named %s becomes the namespace %s, but only if it is chosen', async (file, namespace) => {
    expect((await read(file)).documents).toMatchObject([
      { env: 'prod', app: 'shop', namespace, notices: [] },
    ]);
    expect(await read(file, 'A=1', { isSingleFile: false })).toMatchObject({
      documents: [],
      skipped: [{ file }],
    });
  });

  it('leaves a file with the extension of another format to that format', async () => {
    expect((await read('app.env.txt')).documents).toMatchObject([{ namespace: 'app.env', format: 'text' }]);
    await expect(read('a.yaml', 'A: 1', { secrets: ['A'] })).rejects.toThrow('only to a single .env file');
    await expect(read('a.yaml', 'A: 1', { expandAll: true })).rejects.toThrow('only to a single .env file');
  });

  it('takes its app from the path, and never leaves the selected environment', async () => {
    const options = { app: undefined, onlyEnv: true };
    expect((await read('pay/prod/.env', 'A=1', options)).documents).toMatchObject([{ app: 'pay' }]);
    expect((await read('pay/dev/.env', 'A=1', options)).rejected[0]?.reason).toContain('--env dev');
    expect((await read('.env', 'A=1', options)).rejected[0]?.reason).toContain('--app');
  });

  it.each(['utf8', 'utf16le'] as const)('is read as Windows saves it in %s', async (encoding) => {
    const bytes = Buffer.from('\uFEFFexport A=é\r\nB="x\r\ny"\r\nC=1\r\nC=${A}\r\n', encoding);
    const [document] = (await read('.env', bytes, { expand: false })).documents;
    expect(Object.fromEntries(document!.variables!)).toEqual({ A: 'é', B: 'x\ny', C: '${A}' });
    expect(document!.notices).toEqual([
      expect.stringMatching(/^repeated.*: C$/),
      expect.stringMatching(/stay text: C$/),
    ]);
  });

  it.each([
    ['A=hunter2\nhunter2', [], 'line 2'],
    ['A=hunter2', ['a'], 'does not set a'],
    ['A=hunter2', ['A=hunter2'], 'names without values'],
    ['A=hunter2', ['hunter2'], 'names without values'],
    ['A=hunter2#x', [], "'#' would cut off the value of A"],
    ['A=hunter2\nB=${A}', [], 'its own variables in B'],
    ['A=hunter2\nB=$A', [], 'its own variables in B'],
    ['A\0=\0', [], 'utf-16le'],
  ])('%j with the secrets %j is rejected without its values', async (text, secrets, reason) => {
    const { documents, rejected } = await read('.env', text, { secrets });
    expect(documents).toEqual([]);
    expect(rejected[0]?.reason).toContain(reason);
    expect(rejected[0]?.reason).not.toContain('hunter2');
  });

  it.each([
    [{ expand: false }, '$HOST', []],
    [{ expand: true }, '$HOST', [/--expand-all.*: URL$/]],
    [{ expandAll: true }, 'db', [/^expands.*: URL$/, /does not set that name.*: PIN$/]],
  ])(
    'with %j turns a reference without braces into %s, and names only keys',
    async (options, URL, notices) => {
      const [document] = (await read('.env', 'HOST=db\nURL=$HOST\nPIN=a$hunter2', options)).documents;
      expect(Object.fromEntries(document!.variables!)).toEqual({ HOST: 'db', URL, PIN: 'a$hunter2' });
      expect(document!.notices).toEqual(notices.map((notice) => expect.stringMatching(notice)));
      expect(document!.notices!.join()).not.toMatch(/hunter2|HOST/);
    },
  );

  it('keeps its names and strings in every format with keys', async () => {
    const [document] = (await read('.env')).documents;
    const names = fc.constantFrom(
      'A',
      'no_proxy',
      'a',
      'a.b',
      'a.b.c',
      'a..b',
      '.x',
      '1',
      '007',
      'true',
      'null',
      '-',
      'constructor',
    );
    const pieces = [...' \t\n\r\\\'"#:=-~é{[*&!|>', '007', 'true', 'null', '1e3', '${A}', '---', '\u001b'];
    const values = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 4 });
    const formats = fc.constantFrom('yaml' as const, 'json' as const, 'properties' as const);
    await fc.assert(
      fc.property(fc.array(fc.tuple(names, values), { maxLength: 5 }), formats, (entries, format) => {
        const variables = new Map(entries);
        const { content } = inFormat({ ...document!, format: 'text', variables }, format);
        const stored = [...parseDocument(format, content).values];
        expect(new Map(stored.map(([path, value]) => [plainPath(path), value]))).toEqual(variables);
      }),
      { numRuns: 500, seed: 39 },
    );
    expect(() => inFormat(document!, 'text')).toThrow('--namespace');
  });
});
