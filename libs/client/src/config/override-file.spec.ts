import { Buffer } from 'node:buffer';
import { firstValueFrom } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { configClass } from './model/config-class.js';
import { type ConfigOptions } from './model/config-options.js';
import { type Preloaded, setPreloaded } from './model/preloaded.js';
import { sealSecret } from './model/secret-keys.js';
import { presumedStartMs } from './serving/outcomes.js';
import { FakeCenter } from './testing/fake-center.js';

const pollMs = 5_000;
const entryFor = (name: string): string => JSON.stringify({ version: 1, entries: { [name]: { max: 9 } } });
let fileCount = 0;

async function started(text: string, options: Partial<ConfigOptions> = {}) {
  const center = new FakeCenter();
  // The clients of one process share what they have read with a file.
  const overrideFile = `/override-${++fileCount}.json`;
  center.publish({ 'base/limits': { content: 'max: 1' }, mail: { content: 'max: 2' } });
  center.publish({ billing: { content: 'url: a', extends: ['base/limits'] } });
  center.overrides.set(overrideFile, text);
  const client = center.client({ overrideFile, ...options });
  await firstValueFrom(client.config.document$('billing'));
  const write = (next: string) => {
    center.overrides.set(overrideFile, next);
    return center.clock.advance(pollMs);
  };
  return { center, client, overrideFile, write, tree: () => client.config.current('billing')?.tree };
}

describe('the syntax of the override file', () => {
  const text = `// Zoë, during the outage
    { "version": 1, "entries": { "billing": { "url": "http://b/*,}*/", /* was 1 */ "max": [9,], }, }, }`;

  it.for([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 from Notepad', Buffer.from(`\uFEFF${text.replace('\n', '\r\n')}`)],
    ['UTF-16 from PowerShell', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['Latin-1', Buffer.from(text, 'latin1')],
  ] as const)('allows comments and trailing commas, in %s', async ([, bytes]) => {
    const { center, tree } = await started('', { files: { read: () => Promise.resolve(bytes) } });
    expect([tree(), center.warnings]).toEqual([{ url: 'http://b/*,}*/', max: [9] }, []]);
  });

  it('warns of a value in another encoding', async () => {
    const bytes = Buffer.from(text.replace('http', 'Zoë'), 'latin1');
    const { center } = await started('', { files: { read: () => Promise.resolve(bytes) } });
    expect(center.warnings).toMatchObject([{ message: expect.stringMatching(/'url' of 'billing'.*UTF-8/) }]);
  });

  it('ends the overrides when everything is commented out, but not for an unclosed comment', async () => {
    const { write, tree } = await started(entryFor('billing'));
    await write(`/* ${entryFor('billing')}`);
    expect(tree()).toMatchObject({ max: 9 });
    await write(`// ${entryFor('billing')}`);
    expect(tree()).toMatchObject({ max: 1 });
  });
});

describe('an entry of the override file', () => {
  it('causes one warning per edit if its namespace is not read', async () => {
    const { center, write } = await started(entryFor('biling'));
    await center.clock.advance(presumedStartMs);
    center.publish({ billing: { content: 'url: c' } });
    await write(entryFor('biling'));
    await write(entryFor('shop/billing'));
    await write(entryFor('shp/billing'));
    expect(center.warnings).toMatchObject([
      { code: 'override-unused', namespace: 'biling', message: expect.stringContaining("only 'billing'") },
      { code: 'override-unused', namespace: 'shp/billing' },
    ]);
  });

  it('is checked when the application is up, however long that takes', async () => {
    const { center, client } = await started(entryFor('biling'), { start: { up: 'manual' } });
    await center.clock.advance(2 * presumedStartMs);
    expect(center.warnings).toEqual([]);
    client.markUp();
    expect(center.warnings).toMatchObject([{ code: 'override-unused' }]);
  });

  it('causes no warning if its namespace is read later in the start', async () => {
    const { center, client } = await started(entryFor('mail'));
    await center.clock.advance(presumedStartMs - 1);
    const { tree } = await firstValueFrom(client.config.document$('mail'));
    await center.clock.advance(presumedStartMs);
    expect([tree, center.warnings]).toEqual([{ max: 9 }, []]);
  });

  it('causes no warning if another client of the process has read its namespace', async () => {
    const { center, overrideFile } = await started(entryFor('mail'));
    const loader = center.client({ overrideFile });
    await firstValueFrom(loader.config.document$('mail'));
    await loader.close();
    await center.clock.advance(presumedStartMs);
    expect(center.warnings).toEqual([]);
  });

  it('causes no warning if the preload reads its namespace', async () => {
    const { center } = await started(entryFor('env'));
    setPreloaded({ namespaces: ['shop/env'], startupDocuments: () => [] } as unknown as Preloaded);
    onTestFinished(() => setPreloaded(undefined));
    await center.clock.advance(presumedStartMs);
    expect(center.warnings).toEqual([]);
  });

  it('is not inherited from a base, so the warning names the namespace that needs it', async () => {
    const { center, tree } = await started(entryFor('base/limits'));
    await center.clock.advance(presumedStartMs);
    expect(tree()).toMatchObject({ max: 1 });
    expect(center.warnings).toMatchObject([
      { message: expect.stringContaining("move its values to 'billing'") },
    ]);
  });
});

describe('an override of one item of a released list', () => {
  const key = Buffer.alloc(32, 7);

  async function valueWith(content: string, billing: object, properties?: object): Promise<unknown> {
    const center = new FakeCenter();
    const overrideFile = `/override-${++fileCount}.json`;
    center.publish({ 'base/limits': { content } });
    center.publish({ billing: { content: 'url: a', extends: ['base/limits'] } });
    center.overrides.set(overrideFile, JSON.stringify({ version: 1, entries: { billing } }));
    const { config } = center.client({ overrideFile, secretKeys: { k1: key }, environment: { HOST: 'env' } });
    const Billing = configClass({
      name: 'Billing',
      namespace: 'billing',
      properties: { hosts: {}, ...properties },
      validate: (value) => ({ value }),
    });
    return (await config.ref(Billing)).value;
  }

  it.each([
    ['[a, b]', { 'hosts.0': 'x' }, ['x', 'b']],
    ['[a, b]', { 'hosts.3': 'y', 'hosts.2': 'x' }, ['a', 'b', 'x', 'y']],
    ['[a, b, c, d]', { 'hosts.0': null, 'hosts.1': null, 'hosts.2': 'x', 'hosts.9': null }, ['x', 'd']],
    ['[{ name: a, port: 1 }, b]', { 'hosts.0.name': 'x' }, [{ name: 'x', port: 1 }, 'b']],
    ['[{ name: a, port: 1 }]', { 'hosts.0': { port: 2 } }, [{ name: 'a', port: 2 }]],
    ['[{ name: a, port: 1 }]', { 'hosts.0.port': null }, [{ name: 'a' }]],
    ['[a, b]', { hosts: ['c', 'd'], 'hosts.0': 'x' }, ['x', 'd']],
  ])('keeps the rest of %s with %j', async (list, override, hosts) => {
    expect(await valueWith(`hosts: ${list}`, override)).toEqual({ hosts });
  });

  it('takes precedence over the variable of that item only', async () => {
    const properties = { first: { path: 'hosts.0', env: 'HOST' }, second: { path: 'hosts.1', env: 'HOST' } };
    expect(await valueWith('hosts: [a, b]', { 'hosts.0': 'x' }, properties)).toEqual({
      hosts: ['x', 'env'],
      first: 'x',
      second: 'env',
    });
  });

  it('keeps an inherited secret in another item readable', async () => {
    const place = { id: { env: 'dev', app: 'base', namespace: 'limits' }, path: 'hosts' };
    const content = `hosts: [a, "${sealSecret('k1', key, place, 'b')}"]`;
    expect(await valueWith(content, { 'hosts.0': 'x' })).toEqual({ hosts: ['x', 'b'] });
  });
});
