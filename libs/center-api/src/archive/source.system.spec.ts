import { strToU8, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { CenterClient } from '../center-client.js';
import { archivedFiles, readSource, type SourceOptions } from './archive.js';
import { type ImportSource } from './archived-document.js';
import { type SourceFile } from './source-files.js';

type Files = Readonly<Record<string, string | Uint8Array>>;

/** Only Apollo exports need the config center. */
const center = new CenterClient({ url: '', fetch: () => Promise.reject(new Error('unexpected request')) });
const gbk = Uint8Array.of(0x61, 0x3d, 0xb6, 0xcb, 0xbf, 0xda);

function zipped(files: Files, level: 0 | 6 = 6): Buffer {
  const entries = Object.entries(files).map(
    ([path, each]) => [path, typeof each === 'string' ? strToU8(each) : each] as const,
  );
  return Buffer.from(zipSync(Object.fromEntries(entries), { level }));
}

async function readZip(zip: Buffer, options: Partial<SourceOptions> = {}): Promise<ImportSource> {
  const files = await archivedFiles(
    'a.zip',
    new Blob([new Uint8Array(zip)]),
    options.encoding,
    options.forceEncoding,
  );
  return readSource(center, files ?? [], { env: 'dev', envs: ['dev', 'eu'], ...options });
}

const read = (files: Files, options?: Partial<SourceOptions>): Promise<ImportSource> =>
  readZip(zipped(files), options);
const empty = (paths: readonly string[]): Files => Object.fromEntries(paths.map((path) => [path, '']));
const namesOf = ({ documents }: ImportSource): string =>
  documents.map(({ env = '-', app, namespace }) => `${env} ${app}/${namespace}`).join(', ');
const unread = (path: string, size: number): SourceFile => ({
  path,
  size,
  read: () => Promise.reject(new Error(`${path} was read`)),
});

describe('layouts', () => {
  it.for<[readonly string[], string, Partial<SourceOptions>?]>([
    [['shop/a.yaml'], 'dev shop/a'],
    [['./shop\\a.yaml'], 'dev shop/a'],
    [['shop/eu/a.yaml', 'shop/prod/a.yaml'], 'eu shop/a, prod shop/a'],
    [['config/shop/a.yaml', 'README.md'], 'dev shop/a'],
    [['config/shop/a.yaml'], 'shop config/a', { layout: 'folder' }],
    [['x/y/shop/a.yaml', 'x/y/shop/eu/b.yaml'], 'dev shop/a, eu shop/b'],
    [['shop/dev/a+b+c.yaml'], 'dev shop/a+b+c'],
    [['a.yaml', 'prod.yaml'], 'dev shop/a, dev shop/prod', { app: 'shop' }],
    [['DEFAULT_GROUP/a.yml', 'dev/store.mode'], '- DEFAULT_GROUP/a.yml, - dev/store.mode'],
    [
      ['export/SEATA_GROUP/a.bak', 'export/SEATA_GROUP/b', 'export/SEATA_GROUP/.DS_Store'],
      '- SEATA_GROUP/a.bak, - SEATA_GROUP/b',
    ],
    [['dev/a.yml'], '- dev/a.yml', { name: 'nacos_config_export_20240101.zip' }],
    [['dev/a.yml'], '- dev/a.yml', { layout: 'nacos' }],
  ])('reads %j as %s', async ([paths, names, options]) => {
    expect(namesOf(await read(empty(paths), options))).toBe(names);
  });

  it('asks for the layout if only a name suggests a Nacos export', async () => {
    const files = empty(['shop/a.yaml', 'user-group/a.yaml']);
    await expect(read(files)).rejects.toThrow(/'user-group' may be an app or a Nacos group.*--layout/);
    expect(namesOf(await read(files, { layout: 'folder' }))).toBe('dev shop/a, dev user-group/a');
    expect((await read({ ...files, '.metadata.yml': 'metadata: []' })).kind).toBe('nacos');
  });

  it('lists every file that it does not import', async () => {
    const others = ['README.md', 'package.json', 'shop/a.yaml.bak', 'shop/a/b/c.yaml', 'shop/prod/a.yaml'];
    const paths = ['shop/a.yaml', '.git/a', '.git/b', '../x/a.yaml', ...others];
    const source = await read(empty(paths), { onlyEnv: true });
    expect(namesOf(source)).toBe('dev shop/a');
    expect(source.skipped.map(({ file }) => file).sort()).toEqual(['..', '.git', ...others]);
  });

  it('skips documentation, unless it is imported alone or an export lists it', async () => {
    const paths = ['shop/README.txt', 'shop/eu/readme.zh-CN.txt', 'shop/LICENSE.txt', 'shop/license.txt'];
    expect(namesOf(await read(empty(paths)))).toBe('dev shop/license');
    expect(namesOf(await read({ 'shop/README.txt': '' }, { isSingleFile: true }))).toBe('dev shop/README');
    const entry = { file: 'shop/dev/README.txt', env: 'dev', app: 'shop', namespace: 'README', extends: [] };
    const manifest = JSON.stringify({ version: 1, documents: [entry] });
    expect(namesOf(await read({ '.conclave.json': manifest, [entry.file]: '' }))).toBe('dev shop/README');
  });

  it.each(['main.yaml', '.env'])('reports that %s alone needs an app', async (file) => {
    const { skipped, rejected } = await read({ [file]: '' }, { isSingleFile: true });
    expect([...skipped, ...rejected]).toMatchObject([{ file, needsApp: true }]);
  });

  it('does not mix several exports', async () => {
    const groups = ['dev/DEFAULT_GROUP/a.yml', 'prod/DEFAULT_GROUP/a.yml'];
    await expect(read(empty([...groups, 'dev/.metadata.yml']))).rejects.toThrow(/one folder at a time/);
    expect((await read(empty(groups))).rejected).toHaveLength(2);
  });

  it('imports nothing from an export with a damaged manifest', async () => {
    await expect(read({ '.conclave.json': '{', 'a/b.yaml': '' })).rejects.toThrow(
      /\.conclave\.json is invalid/,
    );
  });
});

describe('encodings', () => {
  const files = { 'a/old.properties': gbk, 'a/new.properties': 'a=端口' };

  it('rejects only the file that is not UTF-8', async () => {
    const source = await read(files);
    expect(namesOf(source)).toBe('dev a/new');
    expect(source.rejected[0]?.reason).toMatch(/not UTF-8.*--encoding/);
  });

  it.each([
    ['windows-1252', Uint8Array.of(0x80), '€'],
    ['utf-16le', Uint8Array.of(0x61, 0), 'a'],
  ])('decodes %s', async (encoding, bytes, content) => {
    expect((await read({ 'a/b.txt': bytes }, { encoding })).documents).toMatchObject([{ content }]);
  });

  const force = { forceEncoding: true };
  it.for<[string, string, Partial<SourceOptions>?]>([
    ['b6cbbfda', '端口'],
    ['c3ab', '毛', force],
    ['efbbbfd4aa61', 'Ԫa', force],
    ['6162', 'ab'],
  ])('reads the bytes %s as %s', async ([hex, content, options]) => {
    const { documents } = await read({ 'a/b.txt': Buffer.from(hex, 'hex') }, { encoding: 'gbk', ...options });
    expect(documents).toMatchObject([{ content }]);
  });

  it.each(['c4a3cabd', 'e7abafe58fa3'])(
    'rejects the bytes %s, which are valid in two encodings',
    async (hex) => {
      const { rejected } = await read({ 'a/b.txt': Buffer.from(hex, 'hex') }, { encoding: 'gbk' });
      expect(rejected[0]?.reason).toMatch(/both as UTF-8 and as gbk.*without --encoding.*--force-encoding/);
    },
  );

  it.each(['utf-16le', 'iso-2022-jp'])('rejects ASCII that has another meaning in %s', async (encoding) => {
    const { rejected } = await read({ 'a/b.txt': '\x1b$B85\x1b(B' }, { encoding });
    expect(rejected[0]?.reason).toMatch(/valid both/);
  });

  it.each([{}, force])('rejects UTF-8 that is invalid in the given encoding, with %j', async (options) => {
    const { rejected } = await read({ 'a/b.txt': '元' }, { encoding: 'gbk', ...options });
    expect(rejected[0]?.reason).toMatch(/not gbk text.*without --encoding/);
  });

  it('rejects an ambiguous file name, unless the encoding is forced', async () => {
    const zip = zipped({ 'a/NAME.txt': '' }).toString('latin1').replaceAll('NAME', '\xc4\xa3\xca\xbd');
    const source = await readZip(Buffer.from(zip, 'latin1'), { encoding: 'gbk' });
    expect(source.rejected[0]?.reason).toMatch(/its name is valid both.*--force-encoding/);
    expect(namesOf(await readZip(Buffer.from(zip, 'latin1'), { encoding: 'gbk', ...force }))).toBe(
      'dev a/模式',
    );
  });

  it('applies to file names', async () => {
    const zip = Buffer.from(
      zipped({ 'a/NAME.txt': '' }).toString('latin1').replaceAll('NAME', '\xb6\xcb\xbf\xda'),
      'latin1',
    );
    expect((await readZip(zip)).rejected[0]?.reason).toMatch(/name is not UTF-8/);
    expect(namesOf(await readZip(zip, { encoding: 'gbk' }))).toBe('dev a/端口');
  });

  it('rejects an unknown name', async () => {
    await expect(read(files, { encoding: 'ansi' })).rejects.toThrow(/unknown encoding 'ansi'/);
  });
});

describe('limits and damage', () => {
  it('names an oversized file without reading it', async () => {
    const files = [unread('shop/big.yaml', 200 * 2 ** 20), unread('shop/app.jar', 2 ** 30)];
    const { rejected, skipped } = await readSource(center, files, { env: 'dev' });
    expect(rejected).toMatchObject([{ file: 'shop/big.yaml' }]);
    expect(rejected[0]?.reason).toMatch(/200 MiB.*limit of 512 KiB/);
    expect(skipped).toMatchObject([{ file: 'shop/app.jar' }]);
  });

  it('checks the total size before it reads any file', async () => {
    const files = Array.from({ length: 600 }, (_, at) => unread(`shop/n${at}.txt`, 500_000));
    await expect(readSource(center, files, { env: 'dev' })).rejects.toThrow(/limit of 256 MiB/);
  });

  it('rejects an archive with too many files', async () => {
    const paths = Array.from({ length: 50_001 }, (_, at) => `a/${at}`);
    await expect(readZip(zipped(empty(paths), 0))).rejects.toThrow(/limit of 50000 files/);
  });

  it('rejects an entry that understates its size, and reads the others', async () => {
    const zip = zipped({ 'shop/big.txt': 'x'.repeat(2_000_000), 'shop/a.yaml': '' });
    zip.writeUInt32LE(10, 22);
    zip.writeUInt32LE(10, zip.indexOf('PK\x01\x02') + 24);
    const source = await readZip(zip);
    expect(source.rejected).toMatchObject([{ file: 'shop/big.txt' }]);
    expect(namesOf(source)).toBe('dev shop/a');
  });

  it('verifies checksums', async () => {
    const zip = zipped({ 'shop/a.yaml': 'max: 5' }, 0);
    zip.write('6', zip.indexOf('max: 5') + 5);
    expect((await readZip(zip)).rejected[0]?.reason).toMatch(/damaged/);
  });

  it('rejects a path that occurs twice', async () => {
    expect((await read({ 'a/b.yaml': 'x: 1', 'a\\b.yaml': 'x: 2' })).rejected[0]?.reason).toMatch(
      /several files/,
    );
  });

  it('never returns other content after one byte of the archive changed', async () => {
    const zip = zipped({ 'shop/a.yaml': 'retries: 5\n' });
    for (let at = 0; at < zip.length; at += 1) {
      const damaged = Buffer.from(zip);
      damaged[at] = (zip[at] ?? 0) ^ 0x11;
      const result = await readZip(damaged).catch((error: Error) => error);
      if (result instanceof Error) expect(result.name).toBe('CenterError');
      else for (const { content } of result.documents) expect(content).toBe('retries: 5\n');
    }
  });
});
