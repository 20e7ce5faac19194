import { beforeAll, expect, it } from 'vitest';
import { password, useFixture } from '../behavior-fixture.js';

const env = 'dev';
const fixture = useFixture();

async function config(user: string, ...words: readonly string[]) {
  const result = await fixture.config(...words, '--user', `${user}:${password}`);
  return { ...result, stdout: result.stdout.toString() };
}

beforeAll(async () => {
  const { api } = fixture;
  await api.createEnv({ name: env });
  for (const name of ['pay', 'shop']) await api.createApp({ name });
  for (const [app, namespace, content, bases] of [
    ['pay', 'Logs', 'level: info\nport: 1\n', []],
    ['pay', 'db', 'password: only-for-pay\n', []],
    ['shop', 'main', '# own\nport: 2\n', ['pay/Logs', 'pay/db']],
  ] as const) {
    await api.createNamespace(app, { name: namespace, isPublic: app === 'pay', isImported: true });
    await api.saveDraft({ env, app, namespace }, { content, extends: bases, seen: '0', cleartext: true });
    await api.release({ env, documents: [{ app, namespace }] });
  }
  await api.changeNamespace('pay', 'db', { isPublic: false });
  await fixture.enableAuthentication({ ann: ['config:admin:*/shop/*'], bob: ['config:admin:*/pay/*'] });
});

it('read inherited values, while the stored document stays as it is', async () => {
  const [own, value, merged, json] = await Promise.all(
    [[], ['level'], ['--effective'], ['--output', 'json']].map((words) =>
      config('ann', 'get', 'shop/main', ...words),
    ),
  );
  expect([own?.stdout, value?.stdout, merged?.stdout]).toEqual([
    '# own\nport: 2\n',
    'info\n',
    'level: info\nport: 2\n',
  ]);
  expect(own?.stderr).toMatch(/pay\/db are left out.*inherits 1 value from pay\/Logs; add --effective/s);
  const logs = { app: 'pay', namespace: 'Logs' };
  expect(JSON.parse(json!.stdout)).toMatchObject({
    current: { extends: ['pay/%4Cogs', 'pay/db'] },
    bases: [logs, { namespace: 'db' }],
    inherited: [{ path: 'level', value: 'info', origin: logs }],
  });
});

it('decide on a private link', async () => {
  expect((await config('bob', 'links', 'pay/db', '--reject', 'shop')).stdout).toBe(
    "rejected  shop → pay/db in 'dev'\n",
  );
  expect((await config('ann', 'links')).stdout).toBe("rejected  shop/main → pay/db in 'dev'\n");
  expect((await config('bob', 'links', 'pay/db', '--make-public')).code).toBe(0);
  expect((await config('ann', 'get', 'shop/main', 'password')).stdout).toBe('only-for-pay\n');
});
