import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { signIn } from '../../identity/console-client.js';
import { TestProvider } from '../../identity/test-provider.js';
import { password, startFixture, useFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const samples = await useSamples('access');
const dev = { env: 'dev', app: 'shop', namespace: 'billing' };
const prod = { ...dev, env: 'prod' };

describe('a team', () => {
  const fixture = useFixture();
  const root = fixture.as('root');
  const terminalOf = (user: string): SampleTerminal =>
    new SampleTerminal(fixture, { environment: { CONCLAVE_USER: `${user}:${password}` }, input: password });
  const [asRoot, asAnn, asBob] = ['root', 'ann', 'bob'].map(terminalOf);

  beforeAll(async () => {
    for (const name of [dev, prod]) await fixture.publish(name, 'retry.max=3');
    await new SampleTerminal(fixture, { input: password }).run(samples.take('auth enable'));
    await asRoot.run(samples.take('user add ann'));
  });

  it('lets a new developer release once she has the role', async () => {
    await asAnn.run(samples.take('retry.max=4'));
    await asRoot.run(samples.take('user grant ann'));
    const documents = [{ app: 'shop', namespace: 'billing' }];
    expect(await fixture.as('ann').release({ env: 'dev', documents })).toMatchObject({
      documents: [{ release: '2' }],
    });
  });

  it('creates a URL for an application', async () => {
    await asRoot.run(samples.take('tokens create'));
    expect(await root.appTokens()).toMatchObject([{ app: 'shop', env: 'prod' }]);
  });

  it('releases in a protected environment after a second user has approved', async () => {
    await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
    await root.users.grantRole('ann', 'config:releaser:prod/shop/*');
    await asRoot.run(samples.take('approval enable'));
    const request = samples.take('retry.max=6');
    const printed = await asAnn.run(request, { replacements: { '125c9072': '' } });
    const [id] = /(?<=as request )\w{8}/.exec(printed)!;
    await asBob.run(samples.take('approval approve'), { replacements: { '125c9072': id } });
    const repeated = request.code.split('\n')[1].replace(/#.*/, '');
    await asAnn.run({ ...request, code: repeated, output: undefined });
    expect((await root.namespace(prod)).current?.content).toContain('max: 6');
  });

  it('gives a pipeline a user with a role', async () => {
    await asRoot.run(samples.take('pipeline add'));
    expect((await root.signIn.settings()).rules).toMatchObject([{ user: 'pipeline:shop', project: '4242' }]);
  });

  it('signs people in, links their accounts, and removes them', async () => {
    const provider = await TestProvider.start([fixture.url]);
    onTestFinished(() => provider.close());
    const { issuer, clientSecret } = provider.settings;
    await asRoot.run(samples.take('sso set --issuer'), {
      replacements: { 'https://login.example.com': issuer, ' < secret.txt': '' },
      input: clientSecret,
    });
    await asRoot.run([samples.take('user add group:'), samples.take('--allow-domain')]);
    const claims = { preferred_username: 'ann', email: 'ann@example.com', email_verified: true };
    provider.accounts.set('ann', { ...claims, groups: ['staff', 'shop-leads'] });
    provider.accounts.set('guest', { groups: ['shop-leads'] });
    await expect(signIn(provider, 'guest', fixture.url)).rejects.toMatchObject({ code: 'forbidden' });
    const ann = await signIn(provider, 'ann', fixture.url);
    expect(await ann.apps()).toMatchObject([{ name: 'shop' }]);

    await asRoot.run([samples.take('user link'), samples.take('user delete')]);
    await expect(ann.apps()).rejects.toMatchObject({ code: 'login-needed' });
    await expect(signIn(provider, 'ann', fixture.url)).rejects.toMatchObject({ code: 'forbidden' });
  });
});

it('creates the first administrator without a browser', async () => {
  const fixture = await startFixture({ flags: ['--require-auth'] });
  const file = join(fixture.member.dataDirectory, 'first-administrator');
  await expect.poll(() => existsSync(file)).toBe(true);
  const script = adapted(samples.take('first-administrator').code, {
    'default.etcd/first-administrator': file,
    'http://127.0.0.1:2379': fixture.url,
  });
  expect(await fixture.script(`ROOT_PASSWORD='${password}'\n${script}`)).toMatchObject({ code: 0 });
  expect(await fixture.as('root').securing()).toMatchObject({ isEnabled: true, hasAdministrator: true });
});
