import { EventEmitter, once } from 'node:events';
import { CenterClient, type Session } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { hasProgram } from '../../members/member-process.js';
import { runEtcdctl } from '../server/command.js';
import { browserPath, obstacles, submitLogin } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { intercept } from './intercept.js';
import { usePage } from './use-page.js';

const env = 'prod';
const password = 'a-password-for-everybody';
const author = { kind: 'person', name: 'somebody' } as const;

describe.skipIf(!hasProgram('etcdctl'))('the config center of a store with users', () => {
  let fixture: CenterFixture;

  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    const anybody = new CenterClient({ url: fixture.url, author });
    await anybody.createEnv({ name: env });
    for (const app of ['shop', 'bank']) {
      await anybody.createApp({ name: app });
      await anybody.createNamespace(app, { name: 'main' });
      await anybody.saveDraft({ env, app, namespace: 'main' }, { content: `name: ${app}\n`, seen: '0' });
      await anybody.release({ env, documents: [{ app, namespace: 'main' }], comment: `of ${app}` });
    }
    for (const user of ['root', 'ann', 'new']) await etcdctl(`user add ${user}:${password}`);
    await etcdctl('user grant-role root root');
    for (const role of ['config:editor:prod/shop/*', 'config:viewer:*/shop/*']) {
      await etcdctl(`role add ${role}`);
      await etcdctl(`user grant-role ann ${role}`);
    }
    await etcdctl('auth enable');
  });

  afterAll(() => fixture.end());

  async function etcdctl(args: string, input?: string): Promise<void> {
    const { code, stderr } = await runEtcdctl(fixture.member.address, args.split(' '), input);
    expect(code, stderr).toBe(0);
  }

  const as = (name: string, given = password): CenterClient =>
    new CenterClient({ url: fixture.url, author, user: { name, password: given } });
  const codeOf = (answer: Promise<unknown>): Promise<unknown> =>
    answer.then(
      () => 'ok',
      (error: { code?: string }) => error.code,
    );

  it('answers nobody without a login, from the moment that authentication is on', async () => {
    const anybody = new CenterClient({ url: fixture.url, author });
    expect(await anybody.session()).toEqual({ needsLogin: true, grants: [] });
    const answers = [
      anybody.apps(),
      anybody.namespace({ env, app: 'shop', namespace: 'main' }),
      anybody.audit(),
    ];
    expect(await Promise.all(answers.map(codeOf))).toEqual(answers.map(() => 'login-needed'));
    expect(await codeOf(as('ann', 'wrong').apps())).toBe('login-needed');
    expect(await codeOf(as('nobody').apps())).toBe('login-needed');
  });

  it('lets users do what their roles say, in their own name', async () => {
    const ann = as('ann');
    const shop = { env, app: 'shop', namespace: 'main' };
    await ann.editDraft(shop, { set: { name: 'new shop' } });
    expect((await ann.namespace(shop)).draft).toMatchObject({ savedBy: { name: 'ann', verified: true } });
    const documents = [{ app: 'shop', namespace: 'main' }];
    expect(await codeOf(ann.release({ env, documents }))).toBe('forbidden');
    expect(await codeOf(ann.rollback(shop))).toBe('forbidden');
    expect(await codeOf(ann.editDraft({ ...shop, app: 'bank' }, { set: { name: 'x' } }))).toBe('forbidden');
    expect(await codeOf(ann.createApp({ name: 'mine' }))).toBe('forbidden');
    expect(await codeOf(as('new').apps())).toBe('forbidden');
    await as('root').release({ env, documents });
  });

  it('shows the cluster to users with any config role, and to no one else', async () => {
    const codes = (client: CenterClient): Promise<unknown[]> =>
      Promise.all([client.cluster(), client.clusterMetrics()].map(codeOf));
    expect(await codes(new CenterClient({ url: fixture.url }))).toEqual(['login-needed', 'login-needed']);
    expect(await codes(as('new'))).toEqual(['forbidden', 'forbidden']);
    expect(await as('ann').cluster()).toMatchObject({
      members: [{ role: 'leader', isReachable: true }],
      backup: { state: 'not-configured' },
    });
  });

  it('shows users only what they may see, wherever it stands', async () => {
    const [ann, root] = [as('ann'), as('root')];
    const seen = async (client: CenterClient): Promise<readonly unknown[]> => [
      (await client.namespaces(env)).map(({ app }) => app).sort(),
      (await client.audit({ env, action: 'released' })).entries.map(({ comment }) => comment).sort(),
      (await client.search({ text: 'name' })).found.map(({ app }) => app).sort(),
    ];
    const [, , found] = await seen(root);
    expect(found).toContain('bank');
    const [apps, comments, hits] = await seen(ann);
    expect(apps).toEqual(['shop']);
    expect(comments).toEqual(['', 'of shop']);
    expect(new Set(hits as string[])).toEqual(new Set(['shop']));
    expect(await codeOf(ann.namespace({ env, app: 'bank', namespace: 'main' }))).toBe('forbidden');
  });

  it('tells pages of changes where their users may look, and nobody without a login', async () => {
    const open = (user: string): WebSocket =>
      new WebSocket(`${fixture.url.replace('http', 'ws')}/api/v1/live?env=${env}`, {
        headers: user === '' ? {} : { authorization: `Basic ${btoa(`${user}:${password}`)}` },
      });
    await expect(once(open(''), 'open')).rejects.toThrow(/401/);
    const socket = open('ann');
    await once(socket, 'open');
    const told: string[] = [];
    const drafted = new Promise<void>((resolve) => {
      socket.on('message', (text: Buffer) => {
        told.push(text.toString());
        if (text.toString().includes('shop')) resolve();
      });
    });
    for (const app of ['bank', 'shop'])
      await as('root').editDraft({ env, app, namespace: 'main' }, { set: { name: 'live' } });
    await drafted;
    expect(told.join()).not.toContain('bank');
    socket.close();
  });

  it('keeps a session in a cookie, until the logout or another password', async () => {
    const logIn = async (): Promise<string> => {
      const response = await fetch(`${fixture.url}/api/v1/session`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'conclave-author': 'person x' },
        body: JSON.stringify({ name: 'ann', password }),
      });
      expect(response.status).toBe(201);
      const cookie = response.headers.get('set-cookie') ?? '';
      expect(cookie).toMatch(/^conclave-session-\d+=[\w-]{43}; HttpOnly; SameSite=Strict$/);
      return cookie.split(';', 1)[0]!;
    };
    const userOf = async (cookie: string): Promise<string | undefined> => {
      const response = await fetch(`${fixture.url}/api/v1/session`, { headers: { cookie } });
      return ((await response.json()) as Session).user;
    };
    const [first, second] = [await logIn(), await logIn()];
    expect([await userOf(first), await userOf(second)]).toEqual(['ann', 'ann']);
    await fetch(`${fixture.url}/api/v1/session`, {
      method: 'DELETE',
      headers: { cookie: first, 'content-type': 'application/json', 'conclave-author': 'person x' },
      body: '{}',
    });
    expect([await userOf(first), await userOf(second)]).toEqual([undefined, 'ann']);
    await etcdctl(`--user=root:${password} user passwd --interactive=false ann`, `${password}\n`);
    expect(await userOf(second)).toBeUndefined();
  });
});

describe.skipIf(browserPath === undefined || !hasProgram('etcdctl'))('the login of the console', () => {
  // The browser logs each 401 response. The live connection gets one if it reconnects before the login page appears.
  const openedPage = usePage((complaint) =>
    /401 \(Unauthorized\)|\/api\/v1\/live\S* failed: HTTP Authentication failed/.test(complaint),
  );
  let fixture: CenterFixture;

  beforeAll(async () => {
    fixture = await CenterFixture.start('conclave');
    const anybody = new CenterClient({ url: fixture.url, author });
    await anybody.createEnv({ name: env });
    await anybody.createApp({ name: 'shop' });
  });

  afterAll(() => fixture.end());

  it('appears on an open page when authentication is enabled, and lets a user in and out', async () => {
    const page = openedPage();
    await page.goto(`${fixture.url}/console/${env}`);
    await page.getByText('Recent changes').waitFor();
    for (const args of [`user add root:${password}`, 'user grant-role root root', 'auth enable'])
      expect((await runEtcdctl(fixture.member.address, args.split(' '))).code).toBe(0);
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
    expect(await obstacles(page)).toEqual([]);
    await submitLogin(page, 'root', 'wrong');
    await page.getByText('invalid username or password').waitFor();
    await page.getByLabel('Password').fill(password);
    await page.keyboard.press('Enter');
    await page.getByText('Recent changes').waitFor();
    await page.getByRole('button', { name: 'root' }).click();
    await page.getByText('You have full access.').waitFor();
    expect(await obstacles(page)).toEqual([]);
    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
  });

  it('appears after a session ends, although other requests fail faster than the session is read', async () => {
    const page = openedPage();
    await submitLogin(page, 'root', password);
    await page.getByText('Recent changes').waitFor();
    const polls = new EventEmitter().setMaxListeners(0);
    page.on('response', (response) => {
      if (response.status() === 401 && response.url().endsWith('/envs')) polls.emit('denied');
    });
    await intercept(page, '*/api/v1/session', async ({ url }) => {
      await once(polls, 'denied');
      await once(polls, 'denied');
      return { forwardTo: url };
    });
    await page.context().clearCookies();
    // The live event makes the page send its first request without a session.
    await new CenterClient({ url: fixture.url, author, user: { name: 'root', password } }).createApp({
      name: 'bank',
    });
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
  });
});
