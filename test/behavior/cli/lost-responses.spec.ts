import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { defaultFetch } from '../../../apps/cli/src/connection/center-fetch.js';
import { Retries } from '../../e2e/center/retries.js';
import { Operator } from '../../e2e/cli/operator.js';
import { useFixture } from '../behavior-fixture.js';
import { type InProcessMember } from '../in-process-member.js';
import { runCli } from '../run-cli.js';
import { type Loss, LossyProxy } from './lossy-proxy.js';

const fixture = useFixture();
const center = fixture.api;
let proxy: LossyProxy;
let proxyUrl: string;
/** Each test has its own app, whose namespace has the releases `good` and `bad`. */
let app: string;
let apps = 0;

const billing = () => ({ env: 'dev', app, namespace: 'billing' });
const history = async () => (await center.releases(billing())).map(({ release }) => release);
const current = async () => (await center.namespace(billing())).current?.content;
const tokens = async () => (await center.appTokens()).filter((token) => token.app === app);

beforeAll(async () => {
  proxy = new LossyProxy(fixture.url);
  proxyUrl = await proxy.listen();
  await center.createEnv({ name: 'dev' });
});

beforeEach(async () => {
  app = `shop${(apps += 1)}`;
  for (const mode of ['good', 'bad']) await fixture.publish(billing(), `mode=${mode}`);
});

afterEach(() => {
  proxy.hidesOutcomes = false;
  expect(proxy.losses.splice(0)).toEqual([]);
});

afterAll(() => proxy.close());

async function conclave(line: string) {
  const environment = { CONCLAVE_CENTER_URL: proxyUrl };
  // The CLI would otherwise use the built-in `fetch` instead of its own, because this process has loaded it.
  const ownFetch = vi.fn(defaultFetch({}));
  const result = await runCli(line.split(' '), { environment, fetch: ownFetch });
  expect(ownFetch).toHaveBeenCalled();
  return { ...result, stdout: result.stdout.toString() };
}

async function replaceCenter(): Promise<void> {
  await (fixture.member as InProcessMember).center?.discard();
}

const faults: Readonly<Record<string, Omit<Loss, 'of'>>> = {
  'a dropped request': { drops: 'request' },
  'a dropped response': { drops: 'response' },
  'a center that is replaced between commit and response': { drops: 'response', meanwhile: replaceCenter },
};

describe.each(Object.entries(faults))('after %s', (_, fault) => {
  it('a rollback happens once', async () => {
    proxy.losses.push({ of: /POST .*rollbacks/, ...fault });
    const { code, stdout, stderr } = await conclave(`config rollback ${app}/billing`);
    expect(code, stderr).toBe(0);
    expect(stderr).toContain('requesting the outcome');
    expect(stdout).toMatch(/rolled back .* as release 3.*\n.*bad.*good/);
    expect([await current(), await history()]).toEqual(['mode: good\n', ['3', '2', '1']]);
  });

  it('a release happens once, and is waited for', async () => {
    await center.editDraft(billing(), { set: { mode: 'better' } });
    proxy.losses.push({ of: /POST .*releases/, ...fault });
    const { code, stdout, stderr } = await conclave(
      `config release ${app}/billing --wait 100% --output json`,
    );
    expect(code, stderr).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      documents: [{ release: '3', changes: [{ after: 'better' }] }],
      progress: [{ release: '3' }],
    });
    expect(await history()).toEqual(['3', '2', '1']);
  });

  it('a draft edit is applied once', async () => {
    await center.saveDraft(billing(), { content: 'hosts: [a, b, c]\n', seen: '0' });
    proxy.losses.push({ of: /PATCH .*draft/, ...fault });
    const { code, stdout, stderr } = await conclave(`config set ${app}/billing --unset hosts.0`);
    expect(code, stderr).toBe(0);
    expect(stdout).toContain('drafted');
    expect((await center.namespace(billing())).draft?.content).toMatch(/\[ ?b, c ?\]/);
  });

  it('one token is created, and its secret is printed or reported as lost', async () => {
    proxy.losses.push({ of: /POST .*tokens/, ...fault });
    expect(await conclave(`tokens create ${app}`)).toMatchObject(
      fault.meanwhile === undefined
        ? { code: 0, stdout: expect.stringMatching(/^\S{20,}\n$/) as string }
        : {
            code: 1,
            stdout: '',
            stderr: expect.stringMatching(
              /outcome is unknown.*token-created.*tokens list.*secret is lost/s,
            ) as string,
          },
    );
    expect(await tokens()).toHaveLength(1);
  });
});

it('an automatic rollback happens once, although responses with the release and its verdict are lost', async () => {
  await fixture.instance({ app, env: 'dev' }).config.ref(Retries);
  await expect.poll(() => center.progress(billing())).toMatchObject({ applied: 1 });
  await center.editDraft(billing(), { set: { 'retry.max': 50 } });
  proxy.losses.push({ of: /POST .*releases/, drops: 'response' }, { of: /GET .*verdict/, drops: 'response' });
  const { code, stdout, stderr } = await conclave(
    `config release ${app}/billing --wait 100% --rollback-on-failure --override-check test`,
  );
  expect(code, stderr).toBe(4);
  expect(stdout).toMatch(/rolled back .* as release 4/);
  expect([await current(), await history()]).toEqual(['mode: bad\n', ['4', '3', '2', '1']]);
});

it.each(['request', 'response'] as const)(
  'without an outcome, the printed retry of a rollback is safe after a dropped %s',
  async (drops) => {
    proxy.hidesOutcomes = true;
    proxy.losses.push({ of: /POST .*rollbacks/, drops });
    const { code, stderr } = await conclave(`config rollback ${app}/billing`);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/the outcome is unknown.*upgrade the center/)]);
    expect(stderr).not.toContain('changed nothing');
    const retry = await conclave(/run: conclave (.*)/.exec(stderr)![1]!);
    expect(retry.code).toBe(drops === 'request' ? 0 : 3);
    expect([await current(), await history()]).toEqual(['mode: good\n', ['3', '2', '1']]);
  },
);

it.each(['put lost-write 1', 'del lost-write', 'user add lost-write --no-password', 'role add lost-write'])(
  '`%s` reports an unknown outcome when its connection closes',
  async (line) => {
    const server = createServer((socket) => {
      const member = connect(Number(new URL(fixture.url).port), '127.0.0.1');
      socket.on('data', (bytes) => bytes.includes('lost-write') && socket.destroy());
      socket.on('error', () => undefined).on('close', () => member.destroy());
      socket.pipe(member.on('error', () => socket.destroy())).pipe(socket);
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const operator = new Operator(`127.0.0.1:${(server.address() as AddressInfo).port}`);
    await expect(operator.run(line)).rejects.toThrow(/^exit 1: the outcome is unknown.*before you retry/);
  },
);
