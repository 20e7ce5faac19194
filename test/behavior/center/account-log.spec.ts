import { expect, it } from 'vitest';
import { password, startFixture } from '../behavior-fixture.js';

it('logs every change to users and roles with its caller, and never a password or a hash', async () => {
  const fixture = await startFixture({ flags: ['--log-level=debug'] });
  const { member } = fixture;
  let authorization = '';
  const post = async (path: string, body: object): Promise<{ token?: string }> => {
    const request = { method: 'POST', headers: { authorization }, body: JSON.stringify(body) };
    return (await fetch(`${member.url}/v3/auth/${path}`, request)).json() as Promise<{ token?: string }>;
  };
  await post('user/add', { name: 'root', password });
  await post('user/grant', { user: 'root', role: 'root' });
  await post('enable', {});
  authorization = (await post('authenticate', { name: 'root', password })).token ?? '';
  const range = { key: btoa('shop/'), range_end: btoa('shop0') };
  const user = 'ann\n{"msg":"forged"}';
  await post('role/add', { name: 'shop' });
  await post('role/add', { name: 'shop' });
  await post('role/grant', { name: 'shop', perm: { permType: 'WRITE', ...range } });
  await post('user/add', { name: user, password });
  await post('user/grant', { user, role: 'shop' });
  await post('user/changepw', { name: user, password: `${password}-2` });
  await post('user/revoke', { name: user, role: 'shop' });
  await post('role/revoke', { role: 'shop', ...range });
  await post('role/delete', { role: 'shop' });
  await post('user/delete', { name: user });
  const center = fixture.as('root');
  await center.createEnv({ name: 'dev' });
  await center.createApp({ name: 'shop' });
  const { token } = await center.createAppToken({ app: 'shop', env: 'dev', rights: [] });
  await post('disable', {});
  await member.stop();
  await expect.poll(() => member.output).toContain('disabled authentication');

  const lines = member.output.split('\n').filter((line) => line.includes('"audit":"auth"'));
  const entries = lines.map((line) => JSON.parse(line) as Record<string, string | undefined>);
  const caller = { by: 'root', address: '127.0.0.1' };
  const keys = { role: 'shop', key: 'shop/', 'range-end': 'shop0' };
  expect(entries[0]).not.toHaveProperty('by');
  expect(entries.filter(({ via }) => via === undefined)).toMatchObject([
    { msg: 'added a user', user: 'root', address: '127.0.0.1' },
    { msg: 'granted a role to a user', user: 'root', role: 'root' },
    { msg: 'enabled authentication' },
    { msg: 'added a role', role: 'shop', ...caller },
    { msg: 'granted a permission to a role', permission: 'write', ...keys, ...caller },
    { msg: 'added a user', user, ...caller },
    { msg: 'granted a role to a user', user, role: 'shop', ...caller },
    { msg: 'changed the password of a user', user, ...caller },
    { msg: 'revoked a role from a user', user, role: 'shop', ...caller },
    { msg: 'revoked a permission from a role', ...keys, ...caller },
    { msg: 'deleted a role', role: 'shop', ...caller },
    { msg: 'deleted a user', user, ...caller },
    { msg: 'disabled authentication', ...caller },
  ]);
  const [tokenUser, secret = ''] = token.split(':');
  expect(entries).toContainEqual(
    expect.objectContaining({ msg: 'added a user', user: tokenUser, via: 'config center', ...caller }),
  );
  for (const text of [password, secret, authorization, '$2']) expect(member.output).not.toContain(text);
});
