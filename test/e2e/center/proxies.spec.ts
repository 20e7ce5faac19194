import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { type Browser, type BrowserContextOptions, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { TestProvider } from '../../identity/test-provider.js';
import { freePorts, hasProgram, MemberProcess } from '../../members/member-process.js';
import { NginxProcess } from '../../members/nginx-process.js';
import { TestAuthority } from '../grpc-interop/certificates.js';
import { browserPath, openBrowser, submitLogin } from './browser.js';
import { signInAs } from './stories/group-story.js';

const host = 'config.test';
const root = { name: 'root', password: 'a-password-for-root' };
const author = { kind: 'person', name: 'Ann' } as const;
const billing = { env: 'dev', app: 'shop', namespace: 'billing' };

const grpcSamples = await useSamples('proxies-grpc');
const samples = await useSamples('proxies-console');
const [withTls, bare, subPath, basicAuth] = [
  'ssl_certificate',
  'location / { proxy_pass',
  'location /conclave/',
  'auth_basic',
].map((text) => samples.take(text).code);

describe.skipIf(browserPath === undefined || !hasProgram('nginx'))('the console behind nginx', () => {
  let folder: string;
  let browser: Browser;
  let member: MemberProcess;
  let other: MemberProcess;

  async function startCluster(): Promise<MemberProcess> {
    const started = await MemberProcess.create('conclave', {
      flags: [`--host-whitelist=${host}`, '--bcrypt-cost=4'],
    });
    await started.startWithCenter();
    const center = new CenterClient({ url: started.url, author });
    await center.createEnv({ name: 'dev' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    await release(started, 'first-value');
    await center.createAdministrator({ password: root.password });
    await center.enableAuthentication({ mayShutOut: 100 });
    return started;
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-proxies-'));
    const { cert, key } = new TestAuthority(folder).issue(host);
    writeFileSync(join(folder, 'config.example.com.crt'), cert);
    writeFileSync(join(folder, 'config.example.com.key'), key);
    writeFileSync(join(folder, 'htpasswd'), 'office:{PLAIN}door\n');
    // Browsers treat loopback as a secure context, so plain HTTP needs a host name.
    const args = [
      '--no-proxy-server',
      '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ];
    [member, other, browser] = await Promise.all([startCluster(), startCluster(), openBrowser({ args })]);
  });

  afterAll(async () => {
    await Promise.all([browser.close(), member.remove(), other.remove()]);
    rmSync(folder, { recursive: true });
  });

  const centerOf = ({ url }: MemberProcess): CenterClient => new CenterClient({ url, author, user: root });

  async function release(at: MemberProcess, mode: string): Promise<void> {
    await centerOf(at).editDraft(billing, { set: { mode } });
    await centerOf(at).release({ env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] });
  }

  /** Runs a sample with this test's port, member and files. Returns its origin. */
  async function proxy(sample: string): Promise<string> {
    const [port = 0] = await freePorts(1);
    const http = sample
      .replaceAll('127.0.0.1:2379', member.address)
      .replace(/listen \d+/, `listen 127.0.0.1:${port}`)
      .replaceAll('/etc/nginx', folder);
    const nginx = await NginxProcess.startWith(port, http);
    onTestFinished(() => nginx.stop());
    return `${sample.includes('ssl') ? 'https' : 'http'}://${host}:${port}`;
  }

  async function newPage(options: BrowserContextOptions = {}): Promise<Page> {
    const context = await browser.newContext({ locale: 'en', ignoreHTTPSErrors: true, ...options });
    onTestFinished(() => context.close());
    return context.newPage();
  }

  async function logIn(page: Page, base: string): Promise<Page> {
    await page.goto(`${base}/console/dev/shop/billing`);
    await submitLogin(page, root.name, root.password);
    await page.getByText('-value').first().waitFor();
    return page;
  }

  async function expectLiveUpdate(base: string, value: string): Promise<Page> {
    const page = await newPage();
    let hasFrame = false;
    page.on('websocket', (socket) => socket.on('framereceived', () => (hasFrame = true)));
    await logIn(page, base);
    // The socket may open after the page is shown, so the release is repeated until it is announced.
    let round = 0;
    await expect.poll(() => release(member, `${value}-${++round}`).then(() => hasFrame)).toBe(true);
    await page.getByText(`${value}-`).first().waitFor();
    return page;
  }

  it('forwards the gRPC calls of an application', async () => {
    const [port = 0] = await freePorts(1);
    const members = Object.fromEntries([1, 2, 3].map((host) => [`10.0.0.${host}:2379`, member.address]));
    const http = adapted(grpcSamples.take('grpc_pass').code, {
      ...members,
      'listen 2379': `listen 127.0.0.1:${port}`,
    });
    const nginx = await NginxProcess.startWith(port, http);
    onTestFinished(() => nginx.stop());
    const auth = { username: root.name, password: root.password };
    await using client = createClient({ endpoints: [nginx.address], auth });
    await client.kv.put('proxied', 'yes');
    expect((await client.kv.get('proxied'))?.text).toBe('yes');
  });

  it('terminates TLS and forwards WebSocket', async () => {
    await expectLiveUpdate(await proxy(withTls), 'tls-value');
  });

  it.each([
    ['HTTPS with the default Host', withTls.replace('proxy_set_header Host $http_host;', '')],
    ['HTTP with Host $host', bare.replace('proxy_pass', () => 'proxy_set_header Host $host; proxy_pass')],
  ])('logs in over %s', async (_, sample) => {
    await logIn(await newPage(), await proxy(sample));
  });

  it('polls and copies behind a bare proxy_pass over plain HTTP', async () => {
    const origin = await proxy(bare);
    const page = await logIn(await newPage(), origin);
    await release(member, 'polled-value');
    await page.getByText('polled-value').first().waitFor();
    await page.goto(`${origin}/console/-/access`);
    await page.locator('pre.snippet').first().waitFor({ state: 'attached' });
    await page.evaluate(`document.querySelectorAll('details').forEach((each) => (each.open = true))`);
    expect(await page.evaluate('navigator.clipboard')).toBeUndefined();
    await page.getByRole('button', { name: 'Copy' }).first().click();
    await page.getByRole('button', { name: 'Copied' }).waitFor();
    const text = await page.locator('pre.snippet').first().textContent();
    await page.setContent('<textarea></textarea>');
    await page.locator('textarea').press('ControlOrMeta+V');
    expect(await page.locator('textarea').inputValue()).toBe(text);
  });

  it('works under a sub-path, including search results and revoking a token', async () => {
    const base = `${await proxy(subPath)}/conclave`;
    const page = await expectLiveUpdate(base, 'prefixed-value');
    await page.goto(`${base}/console`);
    await page.getByText('Recent changes').waitFor();
    await page.keyboard.press('ControlOrMeta+K');
    await page.getByRole('dialog').getByRole('combobox').fill('billing');
    await page.getByRole('option', { name: 'billing' }).first().click();
    await page.waitForURL(`${base}/console/dev/shop/billing*`);
    const links = await page.evaluate<string[]>(
      `[...document.querySelectorAll('link')].map(({ href }) => href)`,
    );
    expect(links.filter((url) => !url.startsWith(`${base}/console/assets/`))).toEqual([]);
    await page.reload();
    await page.getByText('prefixed-value').first().waitFor();
    expect(await page.context().cookies()).toMatchObject([{ path: '/conclave/api/v1' }]);
    const proxied = new CenterClient({ url: base.replace(host, '127.0.0.1'), author, user: root });
    const { token } = await proxied.createAppToken({ app: 'shop', env: 'dev', rights: [] });
    await proxied.deleteAppToken(token.split(':', 1)[0] ?? '');
    expect(await proxied.appTokens()).toEqual([]);
  });

  it('signs in under a sub-path, through a provider on another site', async () => {
    const base = `${await proxy(subPath)}/conclave`;
    const provider = await TestProvider.start([base]);
    onTestFinished(() => provider.close());
    await centerOf(member).signIn.configureProvider(provider.settings);
    onTestFinished(() => centerOf(member).signIn.removeProvider());
    const page = await newPage();
    await page.goto(`${base}/console/-/cli`);
    await signInAs(page, 'ann');
    await page.getByText(`conclave login ${base}`).waitFor();
    expect(page.url()).toBe(`${base}/console/-/cli`);
  });

  it.each([
    ['removes', basicAuth],
    ['forwards', basicAuth.replace('proxy_set_header Authorization "";', '')],
  ])('logs in behind Basic authentication that %s its header', async (_, sample) => {
    await logIn(
      await newPage({ httpCredentials: { username: 'office', password: 'door' } }),
      await proxy(sample),
    );
  });

  it('denies writes and WebSocket to a page on another port, although the browser sends the cookie', async () => {
    const origin = await proxy(subPath.replace('proxy_set_header Host $http_host;', ''));
    const page = await logIn(await newPage(), `${origin}/conclave`);
    await page.goto(await proxy('server { listen 80; default_type text/html; return 200 "another page"; }'));
    const outcomes = await page.evaluate(`(async () => {
      const api = '${origin}/conclave/api/v1';
      const write = { method: 'POST', credentials: 'include', body: '{"name":"forged"}' };
      const headers = { 'content-type': 'application/json', 'conclave-author': 'person x' };
      await fetch(api + '/apps', { ...write, headers, mode: 'no-cors' });
      const socket = new WebSocket(api.replace('http', 'ws') + '/live?env=dev');
      return Promise.all([
        new Promise((resolve) => (socket.onopen = socket.onerror = ({ type }) => resolve(type))),
        fetch(api + '/apps', { ...write, headers }).then(() => 'sent', () => 'blocked'),
      ]);
    })()`);
    expect(outcomes).toEqual(['error', 'blocked']);
    expect((await centerOf(member).apps()).map(({ name }) => name)).toEqual(['shop']);
  });

  it('keeps separate logins for two clusters on one host', async () => {
    const page = await newPage();
    const [first = '', second = ''] = [member, other].map(({ clientPort }) => `http://${host}:${clientPort}`);
    const userAt = async (origin: string): Promise<unknown> => {
      const response = await page.goto(`${origin}/api/v1/session`);
      return ((await response?.json()) as { user?: string }).user;
    };
    await logIn(page, first);
    await logIn(page, second);
    expect([await userAt(first), await userAt(second)]).toEqual(['root', 'root']);
    await page.goto(`${second}/console/dev`);
    await page.getByRole('button', { name: 'root' }).click();
    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
    expect([await userAt(first), await userAt(second)]).toEqual(['root', undefined]);
  });
});
