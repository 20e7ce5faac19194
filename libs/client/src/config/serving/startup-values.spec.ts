import { decodeInstance, instanceKey } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { beforeEach, describe, expect, it } from 'vitest';
import { configClass, type ConfigClassDefinition } from '../model/config-class.js';
import { FakeCenter } from '../testing/fake-center.js';

let center: FakeCenter;
beforeEach(() => {
  center = new FakeCenter();
  center.publish({ main: { content: 'jwt: { secret: one, ttl: 1 }' } });
});

async function publish(content: string, more = {}): Promise<void> {
  center.publish({ main: { content, ...more } });
  await center.clock.advance(2_000);
}

async function reported() {
  const entry = await center.world
    .client()
    .kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
  return decodeInstance(entry!.text).namespaces.get('shop/main')!;
}

function jwtClass(more: Partial<ConfigClassDefinition<object>> = {}) {
  return configClass<object>({
    name: 'Jwt',
    namespace: 'main',
    properties: {
      secret: { path: 'jwt.secret', restartOnly: true, env: 'SECRET' },
      ttl: { path: 'jwt.ttl' },
    },
    validate: (value) => (value['secret'] === 'bad' ? { violations: ['secret: is weak'] } : { value }),
    ...more,
  });
}

describe('a restart-only key', () => {
  it('keeps its startup value for every reader, while other keys apply', async () => {
    const { config } = center.client({ report: true });
    const ref = await config.ref(jwtClass());
    const live = await config.ref(jwtClass({ properties: { jwt: {} } }));
    await publish('jwt: { secret: two, ttl: 2 }');
    const expected = { jwt: { secret: 'one', ttl: 2 } };
    expect([ref.value, live.value]).toEqual([expected.jwt, expected]);
    const views = [
      config.current('main'),
      await firstValueFrom(config.document$('main')),
      (await firstValueFrom(config.snapshot$())).get('main'),
    ];
    expect(views.map((view) => [view?.release, view?.tree])).toEqual(Array(3).fill(['2', expected]));
    expect(await reported()).toMatchObject({ state: 'applied', release: 2n, awaitsRestart: ['jwt.secret'] });
    expect(center.warnings).toMatchObject([
      { code: 'restart-needed', message: expect.stringContaining("'jwt.secret'") },
    ]);
  });

  it('reports whether the newest release has also changed a value that is in use', async () => {
    await center.client({ report: true }).config.ref(jwtClass());
    const awaitsRestart = { state: 'not-exercised', cause: 'restart-needed' };
    for (const [content, hasLiveChanges] of [
      ['jwt: { secret: two, ttl: 2 }', true],
      ['jwt: { secret: three, ttl: 2 }', undefined],
      ['jwt: { secret: three, ttl: 3 }', true],
      ['jwt: { secret: four, ttl: 3, unread: 1 }', undefined],
    ] as const) {
      await publish(content);
      expect((await reported()).outcome, content).toEqual({ ...awaitsRestart, hasLiveChanges });
    }
  });

  it('assumes that a reader of the whole document uses every other key', async () => {
    center
      .client({ report: true, restartOnly: ['jwt'] })
      .config.document$('main')
      .subscribe();
    await center.clock.advance(100);
    await publish('jwt: { secret: two }\nother: 1');
    expect((await reported()).outcome).toMatchObject({ cause: 'restart-needed', hasLiveChanges: true });
  });

  it('needs no restart once the startup value is released again', async () => {
    await center.client({ report: true }).config.ref(jwtClass());
    await publish('jwt: { secret: two }');
    await publish('jwt: { secret: one }');
    expect(await reported()).not.toHaveProperty('awaitsRestart');
  });

  it('stays when it is removed, and stays absent when it is added', async () => {
    const { config } = center.client({ report: true, restartOnly: ['jwt', 'db'] });
    config.document$('main').subscribe();
    await center.clock.advance(100);
    await publish('db: { host: a }\ndbx: 1');
    expect(config.current('main')?.tree).toEqual({ jwt: { secret: 'one', ttl: 1 }, dbx: 1 });
    expect((await reported()).awaitsRestart).toEqual(['db.host', 'jwt.secret', 'jwt.ttl']);
  });

  it('covers a whole class, except a property that opts out', async () => {
    const properties = { secret: { path: 'jwt.secret' }, ttl: { path: 'jwt.ttl', restartOnly: false } };
    const ref = await center.client().config.ref(jwtClass({ restartOnly: true, properties }));
    await publish('jwt: { secret: two, ttl: 2 }');
    expect(ref.value).toEqual({ secret: 'one', ttl: 2 });
  });

  it('is validated and cached for the next start', async () => {
    const client = center.client({ report: true });
    await client.config.ref(jwtClass());
    await publish('jwt: { secret: two }');
    await publish('jwt: { secret: bad }');
    expect(await reported()).toMatchObject({ state: 'rejected', error: 'Jwt: secret: is weak' });
    await client.close();
    const next = await center.client({ restartOnly: ['jwt'] }).config.ref(jwtClass());
    expect(next.value).toEqual({ secret: 'two' });
  });

  it('makes a class reject values that are valid only with the new one', async () => {
    const validate = (value: Record<string, unknown>) =>
      value['ttl'] === 2 && value['secret'] === 'one' ? { violations: ['ttl: is too long'] } : { value };
    const ref = await center.client({ report: true }).config.ref(jwtClass({ validate }));
    await publish('jwt: { secret: two, ttl: 2 }');
    expect(ref.value).toEqual({ secret: 'one', ttl: 1 });
    expect((await reported()).error).toContain('with the startup values');
  });

  it('does not keep the value of a start that failed', async () => {
    await publish('jwt: { secret: bad }');
    const { config } = center.client();
    const Jwt = jwtClass();
    await expect(config.ref(Jwt)).rejects.toThrow('is weak');
    await publish('jwt: { secret: two }');
    expect((await config.ref(Jwt)).value).toEqual({ secret: 'two' });
  });

  it('needs no restart where a variable overrides it', async () => {
    await center.client({ report: true, environment: { SECRET: 'own' } }).config.ref(jwtClass());
    await publish('jwt: { secret: two }');
    expect(await reported()).not.toHaveProperty('awaitsRestart');
  });

  it('is reported for the base that it comes from, and for no other', async () => {
    center.publish({ 'base/db': { content: 'port: 1' }, 'base/other': { content: 'a: 1' } });
    await publish('jwt: { secret: one }', { extends: ['base/db', 'base/other'] });
    center
      .client({ report: true, restartOnly: ['port', 'jwt'] })
      .config.document$('main')
      .subscribe();
    await center.clock.advance(100);
    center.publish({ 'base/db': { content: 'port: 2' } });
    await publish('jwt: { secret: two }', { extends: ['base/db', 'base/other'] });
    const bases = (await reported()).extends!;
    expect([...bases.values()].map(({ awaitsRestart }) => awaitsRestart)).toEqual([['port'], undefined]);
  });

  it.each([
    ['jwt: { secret: two, ttl: 9 }', undefined],
    ['jwt: { secret: three }', true],
  ])('tells an earlier change from one of the gray release %s', async (content, isGrayWithheld) => {
    await center.client({ report: true }).config.ref(jwtClass());
    await publish('jwt: { secret: two }');
    await publish(content, { gray: { rule: 'canary', match: { instances: ['pod-1'] } } });
    const report = await reported();
    expect([report.gray, report.awaitsRestart, report.isGrayWithheld]).toEqual([
      'canary',
      ['jwt.secret'],
      isGrayWithheld,
    ]);
  });

  it.each([
    ['dev', ['jwt.secret']],
    ['prod', undefined],
  ])('includes the variables that conclave run has set from %s', async (env, expected) => {
    const CONCLAVE_RUN_VARIABLES = JSON.stringify({
      env,
      namespaces: ['shop/main'],
      variables: { only: ['JWT_SECRET'] },
    });
    center
      .client({ report: true, environment: { CONCLAVE_RUN_VARIABLES } })
      .config.document$('main')
      .subscribe();
    await center.clock.advance(100);
    await publish('jwt: { secret: two, ttl: 2 }');
    expect((await reported()).awaitsRestart).toEqual(expected);
  });

  it('is rejected where it cannot work', async () => {
    expect(() => center.client({ restartOnly: 'jwt' as never })).toThrow('must be a list of paths');
    const Plain = configClass({
      name: 'Plain',
      keys: 'p/',
      restartOnly: true,
      validate: (value) => ({ value }),
    });
    await expect(center.client().config.ref(Plain)).rejects.toThrow('needs a namespace');
  });
});
