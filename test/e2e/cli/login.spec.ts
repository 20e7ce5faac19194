import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { consoleClient } from '../../identity/console-client.js';
import { password, SignInStage } from '../../identity/sign-in-stage.js';
import { jobs } from '../../identity/token-issuer.js';
import { hasProgram } from '../../members/member-process.js';
import { httpsFetch } from '../../production/https-fetch.js';
import { ProductionFixture } from '../../production/production-fixture.js';
import { password as teamPassword } from '../../production/team.js';
import { Workstation } from './workstation.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';

it('releases with no flag or variable while the member of the login is down', async () => {
  const fixture = await ProductionFixture.start();
  onTestFinished(() => fixture.end());
  const { urls, members, credentials } = fixture.cluster;
  const console = consoleClient(fixture.url, httpsFetch({ ca: Buffer.from(credentials.ca) }));
  await console.logIn({ name: 'shop-releaser', password: teamPassword });
  const laptop = new Workstation();
  const output = await laptop.confirm(`login ${fixture.url} --cacert ${credentials.caFile}`, console);
  expect(output).toContain(`open ${fixture.url}/console/-/cli\n`);
  for (const url of urls) expect(output).toContain(url);
  expect(output).not.toContain(laptop.savedToken);

  const member = members[0]!;
  let watched = '';
  // The end of the test stops this command.
  laptop.run('config watch shop/main', '', (text) => (watched = text)).catch(() => undefined);
  await expect.poll(() => watched).toContain('release 1');
  process.kill(member.pid, 'SIGSTOP');
  try {
    await Promise.all([
      laptop.run('config set shop/main retry.max=7'),
      expect(laptop.run('get greeting')).rejects.toThrow('session works only at the config center'),
    ]);
  } finally {
    await member.stop('SIGKILL');
  }
  await laptop.run('config release shop/main');

  await expect.poll(() => fixture.instances[0]!.config.value.maxRetries).toBe(7);
  await expect.poll(() => watched).toContain('release 2');
});

describe.skipIf(!hasProgram('etcd'))('with a standalone center on etcd', () => {
  const stage = new SignInStage();
  const asRoot = (): Workstation =>
    new Workstation({ CONCLAVE_CENTER_URL: stage.url, CONCLAVE_USER: `root:${password}` });
  const admin = { groups: ['shop'] };

  beforeAll(async () => {
    await stage.start('etcd');
    await stage.root.users.create({ name: 'group:shop', roles: ['config:admin:*/shop/*'] });
    await stage.root.createNamespace('shop', { name: 'main' });
  });
  afterAll(() => stage.end());

  it('logs a person in and out', async () => {
    const laptop = new Workstation();
    // etcd's own address has no center.
    await laptop.confirm(`login ${stage.member.url},${stage.url}`, await stage.signIn('ann', admin));
    await stage.root.editDraft({ env: 'dev', app: 'shop', namespace: 'main' }, { set: { size: 1 } });
    await laptop.run('config release shop/main');
    await expect(laptop.run(`config get shop/main --endpoints ${stage.url}`)).rejects.toThrow(
      'authentication required',
    );
    const copy = stage.with(laptop.savedToken);
    await copy.envs();
    await laptop.run('logout');
    await expect(copy.envs()).rejects.toMatchObject({ code: 'login-needed' });
    expect(laptop.savedToken).toBeUndefined();
  });

  it('logs a GitHub job in, and shows the approver who triggered it', async () => {
    const [root, job] = [asRoot(), new Workstation(stage.ci.githubVariables)];
    await root.run(
      `config pipeline add shop --provider github --project 4242 --ref refs/heads/main --issuer ${stage.ci.url}`,
    );
    await stage.root.users.grantRole('pipeline:shop', 'config:releaser:prod/shop/*');
    await stage.root.editDraft({ env: 'prod', app: 'shop', namespace: 'main' }, { set: { size: 2 } });
    expect(await job.run(`login ${stage.url} --ci --env prod`)).toContain('logged in as pipeline:shop');
    await expect(job.run('config release shop/main')).rejects.toThrow('exit 5');
    const [id = ''] = /^\S+(?= {2}triggered by dev-1)/m.exec(await job.run('config approval list')) ?? [];
    expect(await root.run(`config approval show ${id} --env prod`)).toMatch(
      /triggered by dev-1 \(ci:.*1001\): http.*77/,
    );
  });

  describe.skipIf(!isFull)('in every other command', () => {
    it('manages contexts and sessions', async () => {
      const [laptop, console] = [
        new Workstation({ CONCLAVE_PASSWORD: password }),
        await stage.signIn('bob', admin),
      ];
      const login = `login ${stage.url}/console/ --context work`;
      await expect(laptop.confirm(login, console, false)).rejects.toThrow('denied');
      await laptop.confirm(login, console);
      await expect(laptop.run('put a b')).rejects.toThrow('context set work --endpoints');
      await laptop.run(`context set work --env prod --endpoints ${stage.member.address}`);
      await laptop.run('put a b --user root');
      expect(await laptop.run('lock job --scope env --user root -- /bin/echo ran')).toBe('ran\n');
      await expect(laptop.run('run shop/none --prefix A --start-timeout 1s -- /bin/true')).rejects.toThrow(
        'session works only',
      );
      const sessions = await laptop.run('--context work config session list');
      await laptop.run(`config session revoke ${/^\S+(?=.*current)/m.exec(sessions)?.[0]}`);
      await expect(laptop.run('config app list')).rejects.toThrow('was revoked; run `conclave login`');
      expect(await laptop.confirm('login', console)).not.toContain('warning');
      expect(await laptop.run('context list')).toMatch(/\* work +prod +person:/);
      expect(await laptop.run('context list --output json')).not.toContain(laptop.savedToken);
      const copy = stage.with(laptop.savedToken);
      await laptop.run(`context set work --center ${stage.member.url}`);
      expect(laptop.savedToken).toBeUndefined();
      await expect(copy.envs()).rejects.toMatchObject({ code: 'login-needed' });
      await laptop.run('context remove work');
      await expect(laptop.run('context use work')).rejects.toThrow("no context 'work'");
    });

    it("lets an app's admin manage its tokens and roles", async () => {
      const laptop = new Workstation();
      await laptop.confirm(`login ${stage.url}`, await stage.signIn('cat', admin));
      await expect(laptop.run('tokens create shop --grant shop/')).rejects.toThrow('no token was created');
      const created = await laptop.run(
        `tokens create shop --proposed --url --endpoints ${stage.member.address}`,
      );
      const name = /created (\S+);/.exec(created)?.[1];
      expect(await laptop.run('tokens list')).toContain(name);
      await laptop.run(`tokens revoke ${name}`);
      await asRoot().run('config user add group:ops viewer:dev/pay');
      await laptop.run('config user grant group:ops editor:dev/shop');
      expect(await laptop.run('config user list')).toContain(
        'group:ops  (group)\n  config:editor:dev/shop/*\n',
      );
      expect(await laptop.run('config user revoke group:ops editor:dev/shop')).toContain('no roles');
    });

    it('lets root manage rules, links, people and the provider', async () => {
      const [root, job] = [
        asRoot(),
        new Workstation({ CONCLAVE_ID_TOKEN: `${stage.ci.token(jobs.gitlab)}\n` }),
      ];
      await stage.root.signIn.createRule(stage.ci.rule('lab', 'gitlab'));
      expect(await job.run(`login ${stage.url} --ci --rule lab`)).toContain('pipeline:lab has no roles');
      expect(await root.run('config pipeline list')).toContain('gitlab 4242');
      await root.run('config pipeline remove lab');
      await expect(job.run(`login ${stage.url} --ci`)).rejects.toThrow('rule');
      await expect(root.run(`login ${stage.url} --ci`)).rejects.toThrow('id-token: write');
      const { user } = await (await stage.signIn('dan', { groups: undefined })).session();
      await root.run(`config user link ci:127.0.0.1:7 ${user}`);
      expect(await root.run('config user list')).toMatch(
        /no groups claim.*\n.*linked account: ci:127.0.0.1:7/,
      );
      await root.run('config user unlink ci:127.0.0.1:7');
      await root.run(`config user delete ${user}`);
      expect(await root.run('config user list')).toContain('(blocked');
      await root.run(`config user unblock ${user}`);
      await root.run('config sso remove');
      expect(await root.run('config sso show')).toContain('not configured');
      const { issuer, clientId, clientSecret } = stage.provider.settings;
      const set = `config sso set --issuer ${issuer} --client-id ${clientId} --contact ops --client-secret-stdin`;
      await expect(root.run(set)).rejects.toThrow('exit 2');
      expect(await root.run(set, `${clientSecret}\r\n`)).toContain(`${stage.url}/console/-/sign-in`);
      expect(await root.run('config sso set --label Company')).toMatch(
        /stored\nlabel +Company\ncontact +ops/,
      );
      await stage.signIn('dan');
    });
  });
});
