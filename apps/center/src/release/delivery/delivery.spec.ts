import { createHash } from 'node:crypto';
import { type ConclaveClient } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { currentKey, encodeGray, grayKey, isSealed, type GrayMatch } from '@conclave/config-model';
import { authpb } from '@conclave/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { ReadPermissions } from '../../platform/member/read-permissions.js';
import { billing, SecretWorld } from '../../testing/secret-world.js';
import { idOf, root, Teams } from '../../testing/teams.js';
import { openTestCenter, type TestCenter } from '../../testing/test-center.js';
import { SharedCalls } from './shared-calls.js';
import { WaitingPolls } from './waiting-polls.js';

const path = '/api/v1/envs/prod/apps/shop/config';

describe('the configuration endpoint', () => {
  let fake: FakeConclave;
  let client: ConclaveClient;
  let center: TestCenter;
  let teams: Teams;
  let defects: unknown[];

  beforeEach(async () => {
    fake = fakeConclave();
    [client, defects] = [fake.client(), []];
    const { clock } = fake;
    center = await openTestCenter(client, {
      hasRoutes: true,
      wall: () => clock.wall(),
      clock,
      onDefect: (e) => defects.push(e),
    });
    teams = new Teams(center);
    await teams.create('shop/main', 'shop/extra', 'platform/pub');
    await teams.publish('platform/pub', 'retry: { max: 1, ms: 10 }\ngone: 1\n');
    await teams.publish('shop/main', 'retry.max: 3\ngone: null\n', { extends: ['platform/pub'] });
  });

  afterEach(async () => {
    vi.restoreAllMocks();
    await center.close();
    await client.close();
    expect(defects).toEqual([]);
  });

  const get = (query: string, etag?: unknown) =>
    center.app.inject({ url: `${path}?${query}`, headers: etag ? { 'if-none-match': etag as string } : {} });
  const polls = (): WaitingPolls => center.app.get(WaitingPolls);
  const untilWaiting = (count: number): Promise<void> =>
    vi.waitFor(() => expect(polls().size).toBe(count), { timeout: 20_000, interval: 5 });

  /** Resolves once the polls are waiting. */
  async function startPolls(query: string, count = 1) {
    const { etag } = (await get(query)).headers;
    const responses = Array.from({ length: count }, async () => get(`${query}&wait=30`, etag));
    await untilWaiting(count);
    return responses;
  }

  async function putGray(rule: string, content: string, match: GrayMatch): Promise<void> {
    const sha256 = createHash('sha256').update(content).digest('hex');
    const head = { release: 9n, sha256, format: 'yaml', extends: [], group: [], content } as const;
    await client.kv.put(grayKey(idOf('shop/main'), rule), encodeGray({ ...head, priority: 0, match }));
  }

  it.each([
    ['', '{\n  "retry": {\n    "max": 3,\n    "ms": 10\n  }\n}\n'],
    ['&format=yaml', 'retry:\n  max: 3\n  ms: 10\n'],
    ['&format=properties', 'retry.max=3\nretry.ms=10\n'],
    ['&format=dotenv&prefix=APP', "APP_RETRY_MAX='3'\nAPP_RETRY_MS='10'\n"],
    ['&format=dotenv&variable=RETRY_MS', "RETRY_MS='10'\n"],
  ])('resolves inheritance (%s)', async (query, body) => {
    expect((await get(`namespace=main${query}`)).body).toBe(body);
  });

  it('delivers a variable under its imported name and under its converted one', async () => {
    await teams.publish('shop/extra', 'I18N_LOCALE: de\n');
    for (const name of ['I18N_LOCALE', 'I18_N_LOCALE'])
      expect((await get(`namespace=extra&format=dotenv&variable=${name}`)).body).toBe(`${name}='de'\n`);
  });

  it('merges several namespaces, and the first takes precedence', async () => {
    await teams.publish('shop/extra', 'retry.max=7\nown=é\n', { format: 'properties' });
    const merged = async (query: string): Promise<unknown> => (await get(query)).json();
    expect(await merged('namespace=extra&namespace=main')).toEqual({ retry: { max: '7', ms: 10 }, own: 'é' });
    expect(await merged('namespace=platform/pub&namespace=extra')).toMatchObject({ retry: { max: 1 } });
  });

  it('returns a text namespace verbatim and never as HTML, also a large one', async () => {
    const text = `<script>é</script>\r\n${'x'.repeat(300_000)}`;
    await teams.publish('shop/extra', text, { format: 'text' });
    const { body, headers } = await get('namespace=extra');
    expect(body === text).toBe(true);
    expect(headers).toMatchObject({
      'content-type': 'text/plain; charset=utf-8',
      'x-content-type-options': 'nosniff',
    });
    for (const query of ['format=json', 'namespace=main'])
      expect((await get(`namespace=extra&${query}`)).body).toContain('shop/extra is plain text');
  });

  const badQueries = [
    ['', 400, '"name at least one namespace, as in ?namespace=billing; nothing'],
    ['namespace=main&wait=30s', 400, '"wait must be an integer number; nothing'],
    ['namespace=main&format=dotenv&variable=RETRY_MS&variable=NOPE', 400, 'no value for NOPE;'],
    ['namespace=', 400, 'namespace'],
    ['namespace=a/b/c', 400, 'app/namespace'],
    ['namespace=extra', 404, 'shop/extra has no release in prod'],
    ['namespace=main&format=xml', 400, 'json, yaml'],
    ['namespace=main&format=text', 400, 'for text namespaces'],
    ['namespace=main&format=dotenv', 400, 'prefix=APP'],
    ['namespace=main&format=dotenv&prefix=', 400, 'invalid variable name'],
    ['namespace=main&prefix=A', 400, 'format=dotenv'],
    ['namespace=main&wait=56', 400, '55'],
    ['namespace=main&label=a=b', 400, 'instance=ID'],
    ['namespace=main&instance=a&label=b', 400, 'label=zone=eu'],
    ['namespace=main&instance=a&address=b', 400, 'IP address'],
  ] as const;

  it('rejects each bad query, and names the remedy', async () => {
    for (const [query, status, message] of badQueries) {
      const { statusCode, body } = await get(query);
      expect.soft([statusCode, body], query).toEqual([status, expect.stringContaining(message)]);
    }
  });

  it('names a value that the format cannot hold, and reports a damaged release', async () => {
    await teams.publish('shop/extra', 'db: { password: "it\'s $ecret" }\n');
    const { body } = await get('namespace=extra&format=dotenv&prefix=A');
    expect(body).toContain("'db.password' contains a single quote");
    expect(body).not.toContain('ecret');
    await client.kv.put(currentKey(idOf('platform/pub')), '{"version":99}');
    expect((await get('namespace=main')).statusCode).toBe(400);
  });

  it('responds 304 to the ETag of the same body, also as proxies change it', async () => {
    const etag = String((await get('namespace=main')).headers.etag);
    await teams.publish('platform/pub', 'retry: { max: 2, ms: 10 } # overridden\n');
    for (const sent of [etag, `W/${etag}`, `"other", ${etag}`, `${etag.slice(0, -1)}-gzip"`, '*'])
      expect(await get('namespace=main', sent)).toMatchObject({
        statusCode: 304,
        body: '',
        headers: { etag },
      });
    expect((await get('namespace=main&format=yaml&wait=30', etag)).statusCode).toBe(200);
  });

  it('wakes all polls for a change of a base, with shared reads', async () => {
    const responses = await startPolls('namespace=main', 30);
    const range = vi.spyOn(client.kv, 'range');
    await teams.publish('platform/pub', 'retry: { ms: 20 }\n');
    for (const response of await Promise.all(responses))
      expect(response.json()).toEqual({ retry: { max: 3, ms: 20 } });
    expect(
      range.mock.calls.filter(([key]) => key === '/conclave/config/prod/shop/main/').length,
    ).toBeLessThan(5);
    expect(polls().size).toBe(0);
  });

  it('keeps waiting through releases that do not change the response, until its time is over', async () => {
    const [response] = await startPolls('namespace=main');
    await teams.publish('platform/pub', 'retry: { max: 2, ms: 10 }\n');
    await fake.advance('29s');
    expect(polls().size).toBe(1);
    await fake.advance('1s');
    expect((await response).statusCode).toBe(304);
  });

  it('shows neither half of a release that commits between its reads, and does not miss it', async () => {
    await teams.publish('shop/extra', 'b: 1\n');
    const query = 'namespace=extra&namespace=main';
    const { etag } = (await get(query)).headers;
    await teams.save('shop/extra', 'b: 2\n');
    await teams.save('shop/main', 'a: 2\n', { extends: [] });
    const range = client.kv.range.bind(client.kv);
    vi.spyOn(client.kv, 'range').mockImplementationOnce(async (...request) => {
      const page = await range(...request);
      await teams.release(root, 'shop/extra', 'shop/main');
      await fake.settle();
      return page;
    });
    expect((await get(`${query}&wait=30`, etag)).json()).toEqual({ a: 2, b: 2 });
  });

  it('applies gray rules only with an instance ID, and reports no instance', async () => {
    const [poll] = await startPolls('namespace=main&instance=pod-1');
    await putGray('a', 'by: id\n', { instances: ['pod-1'] });
    expect((await poll).json()).toEqual({ by: 'id' });
    await putGray('b', 'by: traits\n', { labels: { zone: ['eu'] }, addresses: ['10.0.0.0/8'] });
    await putGray('c', 'by: all\n', { percentage: { share: 100 } });
    const by = async (query: string): Promise<unknown> =>
      (await get(`namespace=main${query}`)).json<{ by?: string }>().by;
    expect(await by('&instance=x&label=zone=eu&address=10.1.1.1')).toBe('traits');
    expect(await by('&instance=x&label=zone=eu')).toBe('all');
    expect(await by('')).toBeUndefined();
    expect(await center.instances.list(root, 'prod')).toEqual([]);
  });

  it('keeps secrets encrypted', async () => {
    const world = await SecretWorld.open();
    onTestFinished(() => world.close());
    await world.set(billing, 'password', 'hunter2');
    await world.center.releases.release(root, { env: 'prod', documents: [billing] });
    const serving = await world.openCenter(world.keyring, { hasRoutes: true });
    const response = await serving.app.inject({ url: `${path}?namespace=billing` });
    expect(isSealed(response.json<{ password: string }>().password)).toBe(true);
  });

  it('serves a deleted app and suspends its purge', async () => {
    const deletions = center.app.get(DeletionService);
    await deletions.delete(root, { kind: 'app', app: 'shop' });
    expect((await get('namespace=main&instance=nightly')).statusCode).toBe(200);
    expect(await deletions.list(root)).toMatchObject([{ suspension: { app: 'shop', instance: 'nightly' } }]);
  });

  it('limits waiting polls, but not other requests', async () => {
    Object.assign(polls().limits, { total: 2, perUser: 1 });
    const [response] = await startPolls('namespace=main');
    const other = polls().open('ann');
    expect(() => polls().open('ann')).toThrow('ann has reached the limit of 1');
    expect((await get('namespace=main&wait=1', '*')).statusCode).toBe(503);
    expect((await get('namespace=main&wait=1')).statusCode).toBe(200);
    other.close();
    polls().open('ann').close();
    await center.close();
    expect((await response).json()).toMatchObject({
      message: expect.stringContaining('shutting down') as string,
    });
  });

  it('frees a poll whose client disconnects', async () => {
    await center.app.listen(0, '127.0.0.1');
    const leaving = new AbortController();
    const url = `${await center.app.getUrl()}${path}?namespace=main&wait=30`;
    const response = fetch(url, { headers: { 'if-none-match': '*' }, signal: leaving.signal });
    await untilWaiting(1);
    leaving.abort();
    await expect(response).rejects.toThrow();
    await untilWaiting(0);
  });
});

describe('read permissions', () => {
  const { READ, WRITE } = authpb.Permission_Type;
  it.each<[boolean, [string, string, authpb.Permission_Type?][]]>([
    [true, [['/a/', '/a0']]],
    [true, [['\0', '\0']]],
    [
      true,
      [
        ['/a/m', '/b'],
        ['/', '/a/m'],
      ],
    ],
    [
      false,
      [
        ['/a/', '/a/m'],
        ['/a/n', '/a0'],
      ],
    ],
    [false, [['/a/b', '/a/z']]],
    [false, [['/a/', '']]],
    [false, [['/a/', '/a0', WRITE]]],
  ])('cover the prefix /a/: %s for %j', (expected, ranges) => {
    const permissions = ranges.map(([from, to, permType = READ]) => ({
      permType,
      key: Buffer.from(from),
      range_end: Buffer.from(to),
    }));
    expect(ReadPermissions.of(permissions).hasPrefix('/a/')).toBe(expected);
  });
});

describe('shared calls', () => {
  it('never give a caller the result of a call that began before it', async () => {
    const calls = new SharedCalls<number>();
    let count = 0;
    let late: Promise<number>[] = [];
    const call = (): Promise<number> => {
      if (count === 0) queueMicrotask(() => (late = [calls.next('a', call), calls.next('a', call)]));
      return Promise.resolve((count += 1));
    };
    expect(await Promise.all([calls.next('a', call), calls.next('a', call)])).toEqual([1, 1]);
    expect(await Promise.all(late)).toEqual([2, 2]);
  });
});
