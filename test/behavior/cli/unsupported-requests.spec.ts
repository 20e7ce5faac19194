import { CenterClient, type CenterError } from '@conclave/client/admin';
import { beforeAll, describe, expect, it } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const fixture = useFixture();
const center = fixture.api;
const billing = { env: 'dev', app: 'shop', namespace: 'billing' };

beforeAll(async () => {
  await fixture.publish(billing, 'mode=first');
  await fixture.publish(billing, 'mode=second');
  await center.editDraft(billing, { set: { mode: 'draft' } });
});

function respond(status: number, body: object): Promise<Response> {
  return Promise.resolve(new Response(JSON.stringify(body), { status }));
}

/** Responds like a center that lacks the routes whose paths match. */
function withoutRoute(pattern: RegExp): typeof fetch {
  return (url, init) => {
    const { pathname, search } = new URL(url as string);
    if (!pattern.test(pathname)) return fetch(url, init);
    return respond(404, {
      code: 'not-found',
      message: `Cannot ${init?.method ?? 'GET'} ${pathname}${search}`,
    });
  };
}

/** Renames a field of each request, so that the real center rejects it as unknown. */
function withoutField(name: string): typeof fetch {
  return (url, init) => {
    if (typeof init?.body !== 'string') return fetch(url, init);
    return fetch(url, { ...init, body: init.body.replace(`"${name}":`, `"${name}2":`) });
  };
}

function adminWith(send: typeof fetch, url = fixture.url): CenterClient {
  return new CenterClient({ url, author: { kind: 'program', name: 'pipeline' }, fetch: send });
}

async function failureOf(call: Promise<unknown>): Promise<Partial<CenterError>> {
  const { code, reason, field, message } = (await call.then(
    () => expect.unreachable('the request has succeeded'),
    (error: unknown) => error,
  )) as CenterError;
  return { code, reason, field, message };
}

describe('the admin client', () => {
  it('reports an unknown route, which is no missing object', async () => {
    expect(await failureOf(adminWith(withoutRoute(/trials$/)).trials('dev'))).toEqual({
      code: 'invalid',
      reason: 'unsupported',
      message:
        'the config center does not know the route GET /api/v1/trials; this request changed nothing; upgrade the center if it is older than this client',
    });
  });

  it("recognizes the real center's response to an unknown route", async () => {
    const requests = center as unknown as { get(path: string): Promise<unknown> };
    expect(await failureOf(requests.get('/later-feature'))).toMatchObject({ reason: 'unsupported' });
  });

  it('reports an unknown field, and does not save without it', async () => {
    const { draft, current } = await center.namespace(billing);
    const save = {
      format: 'yaml',
      content: 'a: 1\n',
      seen: draft!.revision,
      seenRelease: current!.release,
    } as const;
    expect(await failureOf(adminWith(withoutField('seenRelease')).saveDraft(billing, save))).toEqual({
      code: 'invalid',
      reason: 'unsupported',
      field: 'seenRelease2',
      message: expect.stringMatching(
        /changed nothing; upgrade the center .*, or else check the field's name$/,
      ) as string,
    });
    expect((await center.namespace(billing)).draft).toEqual(draft);
  });

  it.each<[string, () => Promise<unknown>, string | undefined]>([
    ['a missing object', () => center.namespace({ ...billing, namespace: 'biling' }), undefined],
    ['an invalid value', () => center.createEnv({ name: 7 as unknown as string }), undefined],
    ['an empty name', () => center.namespace({ ...billing, app: '' }), undefined],
    ['a name that a URL drops', () => center.namespace({ ...billing, app: '..' }), undefined],
    ['a URL with a path', () => adminWith(fetch, `${fixture.url}/api/v1`).envs(), 'not-a-center'],
    [
      'another server',
      () => adminWith(() => respond(404, { message: 'Cannot GET /api/v1/envs' })).envs(),
      'not-a-center',
    ],
  ])('does not advise an upgrade for %s', async (_, call, reason) => {
    const failure = await failureOf(call());
    expect([failure.reason, failure.message]).toEqual([reason, expect.not.stringContaining('upgrade')]);
  });

  it('does not advise an upgrade for a name that is too long for a route', async () => {
    const { message } = await failureOf(center.namespace({ ...billing, app: 'a'.repeat(1_000) }));
    expect(message).not.toContain('upgrade');
  });
});

describe('the CLI', () => {
  it('exits with 1 for an unknown route', async () => {
    const { code, stderr } = await fixture.cli('config timeline shop', { fetch: withoutRoute(/timeline$/) });
    expect([code, stderr]).toEqual([1, expect.stringContaining('changed nothing; upgrade the center')]);
  });

  it('blames the address, and not the center, for a URL with a path', async () => {
    const { code, stderr } = await fixture.cli(`config timeline shop --center ${fixture.url}/api/v1`);
    expect([code, stderr]).toEqual([1, expect.stringContaining('without a path')]);
    expect(stderr).not.toContain('upgrade');
  });

  it.each([
    ['release shop/billing --wait', 'policy'],
    ['release shop/billing --wait --rollback-on-failure', 'policy'],
    ['release shop/billing --wait --bake 1s', 'bakeMs'],
    ['release shop/billing --check', 'preflight'],
    ['rollback shop/billing --wait', 'policy'],
    ['check shop/billing', 'preflight'],
  ])('fails `config %s` and releases nothing if the center does not know %s', async (line, field) => {
    const { code, stderr } = await fixture.cli(`config ${line}`, { fetch: withoutField(field) });
    expect([code, stderr]).toEqual([1, expect.stringContaining('changed nothing; upgrade the center')]);
    expect((await center.namespace(billing)).current?.release).toBe('2');
  });

  it.each<[string, typeof fetch]>([
    ['route', withoutRoute(/verdict$/)],
    ['verdict', (url, init) => ((url as string).includes('/verdict?') ? respond(200, {}) : fetch(url, init))],
  ])('fails a wait if the center has no %s, and leaves the release in place', async (namespace, send) => {
    const name = { ...billing, namespace };
    await fixture.publish(name, 'mode=first');
    await center.editDraft(name, { set: { mode: 'second' } });
    const line = `config release shop/${namespace} --wait --rollback-on-failure`;
    const { code, stderr } = await fixture.cli(line, { fetch: send });
    expect([code, stderr]).toEqual([1, expect.stringMatching(/was published, .* upgrade the center/)]);
    expect(stderr).not.toContain('changed nothing');
    expect((await center.namespace(name)).current?.release).toBe('2');
  });
});
