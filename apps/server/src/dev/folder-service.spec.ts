import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Publisher, readInForce } from '@conclave/center/pipeline';
import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { currentKey, decodeCurrent, grayKey, releaseKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { FolderService } from './folder-service.js';

const billing = { env: 'dev', app: 'shop', namespace: 'billing' };

describe('a served folder', () => {
  let folder: string;
  let conclave: FakeConclave;
  let client: ConclaveClient;
  let lines: string[];
  let service: FolderService;

  const start = (): FolderService =>
    new FolderService(client, { folder, env: 'dev', print: (line) => lines.push(line), wall: () => 0 });
  const save = (file: string, content: string | Uint8Array): void => {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), content);
  };
  /** Looks at the folder once, and returns the printed lines. */
  const look = async (isFirst = false): Promise<readonly string[]> => {
    lines = [];
    await service.look(isFirst);
    return lines.map((line) => line.replaceAll(folder, '<folder>'));
  };
  const current = async (id = billing) => {
    const entry = await client.kv.get(currentKey(id));
    return entry === null ? null : decodeCurrent(entry.value.toString());
  };

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-dev-'));
    conclave = fakeConclave();
    client = conclave.client();
    service = start();
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('releases every document, those of one environment together', async () => {
    save('shop/billing.yaml', 'retry:\n  max: 3\n');
    save('shop/greeting.txt', 'hello');
    save('shop/prod/billing.properties', 'retry.max=9\n');
    expect(await look(true)).toEqual([
      'published  dev/shop/billing  release 1  (shop/billing.yaml): 1 key',
      'published  dev/shop/greeting  release 1  (shop/greeting.txt): 1 key',
      'published  prod/shop/billing  release 1  (shop/prod/billing.properties): 1 key',
    ]);
    expect(await current()).toMatchObject({
      release: 1n,
      format: 'yaml',
      content: 'retry:\n  max: 3\n',
      group: [
        { app: 'shop', namespace: 'billing' },
        { app: 'shop', namespace: 'greeting' },
      ],
    });
    expect((await client.kv.range('/conclave/releases/', { prefix: true })).count).toBe(3n);
    const group = await client.kv.range('/conclave/config/dev/', { prefix: true });
    expect(new Set(group.entries.map(({ modRevision }) => modRevision)).size).toBe(1);
  });

  it('prints the keys that a save changed, but never values', async () => {
    save('shop/billing.json', '{"a": 1, "secret": "x", "gone": 1}');
    await look(true);
    save('shop/billing.json', '{"a": 2, "secret": "y", "fresh": [1]}');
    expect(await look()).toEqual([
      'published  dev/shop/billing  release 2  (shop/billing.json): changed a, secret; added fresh; removed gone',
    ]);
    expect(await look()).toEqual([]);
    expect((await current())?.release).toBe(2n);
  });

  it('keeps the last good release of an invalid file, and prints the position and the remedy', async () => {
    save('shop/billing.yaml', 'a: 1\n');
    await look(true);
    save('shop/billing.yaml', 'a: 1\nb: [1\n');
    const [line, ...others] = await look();
    expect(line).toMatch(
      /^invalid {4}<folder>\/shop\/billing\.yaml:\d+:\d+: .*; fix it and save it \(release 1 stays current\)$/,
    );
    expect(others).toEqual([]);
    expect(await look()).toEqual([]);
    expect((await current())?.content).toBe('a: 1\n');
    save('shop/billing.yaml', 'a: 1\nb: [1]\n');
    expect(await look()).toEqual([
      'published  dev/shop/billing  release 2  (shop/billing.yaml): added b',
      'fixed      shop/billing.yaml',
    ]);
  });

  it('tells every file that is not where or what it must be', async () => {
    save('README.md', '');
    save('shop/billing.xml', '');
    save('shop/%2E%2E.yaml', '');
    save('shop/a/b/c.yaml', '');
    save('shop/big.txt', 'x'.repeat(600_000));
    save('shop/legacy.properties', Buffer.from('# Namen\nname=M\u00fcller\n', 'latin1'));
    save('shop/two.yaml', 'a: 1');
    save('shop/two.json', '{}');
    for (const leftover of ['.billing.yaml.swp', 'billing.yaml~', '4913', '#billing.yaml#'])
      save(`shop/${leftover}`, '');
    const printed = (await look(true)).join('\n');
    for (const expected of [
      'README.md: unsupported file extension; use one of .yaml, .yml, .json, .properties, .txt',
      'billing.xml: unsupported file extension',
      '%2E%2E.yaml: invalid name; use 1 to 255 bytes',
      'c.yaml: the path does not name an app; move it to <app>/<namespace>',
      'big.txt: it has 600000 bytes; the limit for a document is 524288',
      'legacy.properties: it is not UTF-8 text; save it as UTF-8 (nothing of it is served)',
      'two.json: shop/two.yaml is the same namespace; keep one of them',
    ]) {
      expect(printed).toContain(expected);
    }
    expect(printed.split('\n')).toHaveLength(7);
    expect((await client.kv.range('/conclave/', { prefix: true })).count).toBe(0n);
  });

  it.each([
    ['UTF-8 with a byte-order mark', (text: string) => Buffer.from(`\uFEFF${text}`)],
    ['UTF-16, little end first', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['UTF-16, big end first', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
  ])('reads files in %s as editors save them', async (_, encoded) => {
    save('shop/billing.yaml', encoded('name: Müller\r\nretry: { max: 5 }\r\n'));
    save('shop/plain.properties', encoded('name=Müller\n'));
    expect(await look(true)).toHaveLength(2);
    expect((await current())?.content).toBe('name: Müller\r\nretry: { max: 5 }\r\n');
    expect((await current({ ...billing, namespace: 'plain' }))?.content).toBe('name=Müller\n');
  });

  it('withdraws the namespace of a removed file, and continues its release numbers when the file returns', async () => {
    save('shop/billing.yaml', 'a: 1');
    await look(true);
    await client.kv.put(grayKey(billing, 'canary'), 'anything');
    renameSync(join(folder, 'shop/billing.yaml'), join(folder, 'shop/other.yaml'));
    expect(await look()).toEqual([
      'published  dev/shop/other  release 1  (shop/other.yaml): 1 key',
      'withdrawn  dev/shop/billing  (its file was deleted; release 1 was current)',
    ]);
    expect((await client.kv.range('/conclave/config/dev/shop/billing/', { prefix: true })).count).toBe(0n);
    expect(await client.kv.get(releaseKey(billing, 1n))).not.toBeNull();
    save('shop/billing.yaml', 'a: 1');
    expect(await look()).toEqual(['published  dev/shop/billing  release 2  (shop/billing.yaml): 1 key']);
  });

  it('continues with the data of an earlier run, and leaves releases of other clients alone', async () => {
    save('shop/billing.yaml', 'a: 1');
    save('shop/gone.yaml', 'a: 1');
    await look(true);
    const theirs = { ...billing, namespace: 'theirs' };
    const release = await client.kv.get(releaseKey(billing, 1n));
    const value = release!.value.toString().replace('conclave dev', 'ann');
    await client.kv.put(releaseKey(theirs, 1n), value);
    await client.kv.put(currentKey(theirs), (await client.kv.get(currentKey(billing)))!.value);
    rmSync(join(folder, 'shop/gone.yaml'));
    service = start();
    expect(await look(true)).toEqual([
      'unchanged  dev/shop/billing  release 1  (shop/billing.yaml): 1 key',
      'withdrawn  dev/shop/gone  (its file was deleted; release 1 was current)',
    ]);
    expect(await current(theirs)).not.toBeNull();
  });

  /** Releases a document like a user of the console. */
  const releaseElsewhere = async (id: typeof billing, content: string, format: 'yaml' | 'json' = 'yaml') => {
    const [inForce] = await readInForce(client, [id]);
    const document = { id, format, content, extends: [], seenCurrent: inForce?.revision ?? 0n };
    const by = { kind: 'person', name: 'Ann', verified: false } as const;
    await new Publisher(client, { wall: () => 0 }).release({ documents: [document], by, comment: '' });
  };
  const saved = (file: string): string => readFileSync(join(folder, file), 'utf8');

  it('rejects a format that breaks a dependent, and still releases the other files', async () => {
    save('shop/base.yaml', 'a: 1\n');
    await look(true);
    const bases = [{ app: 'shop', namespace: 'base' }];
    const document = {
      id: billing,
      format: 'yaml',
      content: 'b: 1\n',
      extends: bases,
      seenCurrent: 0n,
    } as const;
    const by = { kind: 'person', name: 'Ann', verified: false } as const;
    await new Publisher(client, { wall: () => 0 }).release({ documents: [document], by, comment: '' });
    await look();
    rmSync(join(folder, 'shop/base.yaml'));
    save('shop/base.txt', 'hello');
    save('shop/other.yaml', 'c: 1\n');
    expect(await look()).toEqual([
      expect.stringMatching(/^published {2}dev\/shop\/other/),
      expect.stringMatching(
        /^invalid .*base\.txt: .*extended by shop\/billing.*remove those links.*release 1 stays/,
      ),
    ]);
    expect(await look()).toEqual([]);
  });

  it('writes releases of other clients into its files, and withdraws their namespaces like its own', async () => {
    save('shop/billing.yaml', 'a: 1\n');
    await look(true);
    await releaseElsewhere(billing, 'a: 2\n');
    await releaseElsewhere({ ...billing, namespace: 'fresh' }, '{"b": 1}', 'json');
    expect(await look()).toEqual([
      'written    dev/shop/billing  release 2 of Ann  (shop/billing.yaml)',
      'written    dev/shop/fresh  release 1 of Ann  (shop/dev/fresh.json)',
    ]);
    expect([saved('shop/billing.yaml'), saved('shop/dev/fresh.json')]).toEqual(['a: 2\n', '{"b": 1}']);
    expect(await look()).toEqual([]);
    await releaseElsewhere(billing, '{"a": 3}', 'json');
    await look();
    expect(readdirSync(join(folder, 'shop'), { recursive: true }).sort()).toEqual([
      'dev',
      'dev/billing.json',
      'dev/fresh.json',
    ]);
    rmSync(join(folder, 'shop/dev/fresh.json'));
    expect(await look()).toEqual([
      'withdrawn  dev/shop/fresh  (its file was deleted; release 1 was current)',
    ]);
  });

  it('withdraws a namespace whose file is removed as soon as it is written', async () => {
    await look(true);
    await releaseElsewhere(billing, 'a: 2\n');
    const print = (line: string): void => {
      lines.push(line);
      if (line.startsWith('written')) rmSync(join(folder, 'shop/dev/billing.yaml'));
    };
    service = new FolderService(client, { folder, env: 'dev', print, wall: () => 0 });
    await service.look();
    await releaseElsewhere(billing, 'a: 3\n');
    await service.look();
    expect(lines.at(-1)).toMatch(/^withdrawn {2}dev\/shop\/billing/);
  });

  it('leaves file and release as they are when both changed, until the next save', async () => {
    save('shop/billing.yaml', 'a: 1\n');
    await look(true);
    await releaseElsewhere(billing, 'a: 2\n');
    save('shop/billing.yaml', 'a: 3\n');
    expect(await look()).toEqual([
      'conflict   dev/shop/billing  release 2 of Ann  (shop/billing.yaml): the file was saved in the meantime and is unchanged; save it again to release it instead',
    ]);
    expect(await look()).toEqual([]);
    expect([(await current())?.content, saved('shop/billing.yaml')]).toEqual(['a: 2\n', 'a: 3\n']);
    save('shop/billing.yaml', 'a: 3\n');
    await look();
    expect((await current())?.content).toBe('a: 3\n');
  });

  it('leaves both also when the file is saved just before it would be written', async () => {
    save('shop/billing.yaml', 'a: 1\n');
    await look(true);
    await releaseElsewhere(billing, 'a: 2\n');
    const get = client.kv.get.bind(client.kv);
    // Changes the file after it was compared with the release, and before the release is written into it.
    vi.spyOn(client.kv, 'get').mockImplementationOnce((...asked) => {
      save('shop/billing.yaml', 'a: 3\n');
      return get(...asked);
    });
    expect(await look()).toEqual([]);
    expect(await look()).toEqual([expect.stringMatching(/^conflict .* release 2 of Ann/)]);
    expect([(await current())?.content, saved('shop/billing.yaml')]).toEqual(['a: 2\n', 'a: 3\n']);
  });

  it('releases more than 25 namespaces in several releases', async () => {
    for (let i = 0; i < 30; i += 1) save(`shop/n${i}.yaml`, 'a: 1');
    expect(await look(true)).toHaveLength(30);
    const { entries } = await client.kv.range('/conclave/config/', { prefix: true });
    expect(new Set(entries.map(({ modRevision }) => modRevision)).size).toBe(2);
  });

  it('sends one short request while nothing changes, however many namespaces there are', async () => {
    const foreign = { id: billing, format: 'yaml', content: 'a: 1', extends: [], seenCurrent: 0n } as const;
    const by = { kind: 'program', name: 'other', verified: true } as const;
    await new Publisher(client, { wall: () => 0 }).release({ documents: [foreign], by, comment: '' });
    for (let i = 0; i < 30; i += 1) save(`shop/n${i}.yaml`, 'a: 1');
    await look(true);
    await look();
    const [range, get, txn] = (['range', 'get', 'txn'] as const).map((name) => vi.spyOn(client.kv, name));
    await look();
    expect(range.mock.calls).toEqual([['/conclave/config/']]);
    await client.kv.put('/other', '1');
    await look();
    expect([range, get, txn].map(({ mock }) => mock.calls.length)).toEqual([3, 0, 0]);
  });

  it('releases files that are saved together in one release, however far apart their names are', async () => {
    for (let i = 10; i < 40; i += 1) save(`shop/n${i}.yaml`, 'a: 1');
    await look(true);
    for (const i of [10, 39]) save(`shop/n${i}.yaml`, 'a: 22');
    expect(await look()).toHaveLength(2);
    const { entries } = await client.kv.range('/conclave/config/', { prefix: true });
    expect(entries[0].modRevision).toBe(entries.at(-1)?.modRevision);
  });

  it('reports once that the store or the folder cannot be reached, and continues afterwards', async () => {
    save('shop/billing.yaml', 'a: 1');
    await look(true);
    save('shop/billing.yaml', 'a: 2');
    conclave.partition();
    lines = [];
    let isOver = false;
    const range = vi.spyOn(client.kv, 'range');
    void service.look().then(() => (isOver = true));
    // The files are read in real time. The timeout of the store begins only after that.
    await vi.waitFor(() => expect(range).toHaveBeenCalled());
    while (!isOver) await conclave.advance('1s');
    expect(lines).toEqual([expect.stringMatching(/^error {6}.*no member could be reached; retrying$/)]);
    conclave.heal();
    expect(await look()).toEqual([
      'published  dev/shop/billing  release 2  (shop/billing.yaml): changed a',
      'recovered',
    ]);
  });
});
