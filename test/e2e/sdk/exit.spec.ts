import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { type ClientOptions, type ConclaveClient } from '@conclave/client';
import { buildSync } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { etcdctl } from '../../members/etcdctl.js';
import { Fixture } from '../../members/member-fixture.js';
import { repositoryRoot } from '../../members/member-process.js';
import { Relay } from '../../members/relay.js';
import { hasEtcdctl, targets } from '../../members/targets.js';
import { TestAuthority } from '../grpc-interop/certificates.js';
import { sdkFolder } from './sdk-folder.js';
import { ownMember, shareMembers } from './test-members.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-exit-'));
const sharedMember = shareMembers();

// Every leader uses a minified bundle of the SDK.
beforeAll(() => {
  buildSync({
    stdin: {
      contents: "export { createClient, grpcTransport } from '@conclave/client';",
      resolveDir: sdkFolder,
    },
    outfile: join(folder, 'sdk.cjs'),
    platform: 'node',
    bundle: true,
    minify: true,
    keepNames: true,
    logLevel: 'error',
  });
});
afterAll(() => rmSync(folder, { recursive: true }));

interface Scenario {
  readonly node?: readonly string[];
  readonly options?: ClientOptions;
  readonly releaseOnExit?: 'always';
  /** Code that runs before the SDK is loaded. */
  readonly before?: string;
  /** Code that runs after the election. */
  readonly leading?: string;
  /** Code that runs just before the uncaught error. */
  readonly last?: string;
  /** Runs in the test, with the leader's endpoint. Meanwhile the leader's event loop is blocked. */
  readonly meanwhile?: (endpoint: string) => unknown;
  readonly observer?: ConclaveClient;
}

interface Outcome {
  readonly isReleased: boolean;
  readonly code: unknown;
  readonly errors: string;
}

const crashed = { code: 1, errors: expect.stringContaining('Error: planted') };
const released = { ...crashed, isReleased: true };
const kept = { ...crashed, isReleased: false };

function programOf(scenario: Scenario, options: ClientOptions): string {
  const { before = '', leading = '', last = '', releaseOnExit } = scenario;
  return `
    import { spawn } from 'node:child_process';
    import { once } from 'node:events';
    import { readFileSync, writeSync } from 'node:fs';
    import { register } from 'node:module';
    import { isMainThread, Worker } from 'node:worker_threads';
    const options = ${JSON.stringify(options)};
    const idleThread = () => new Worker('setInterval(() => {}, 1000)', { eval: true });
    ${before};
    const sdk = await import('./sdk.cjs');
    const client = sdk.createClient(options);
    const leadership = await client.elections.election('e', ${JSON.stringify({ ttl: '5m', releaseOnExit })}).campaign();
    ${leading};
    setTimeout(() => {
      client.connection$.subscribe(({ endpoint }) => writeSync(1, endpoint)).unsubscribe();
      readFileSync(0);
      ${last};
      throw new Error('planted');
    });`;
}

async function crashLeader(fixture: Fixture, scenario: Scenario = {}): Promise<Outcome> {
  const { node: [node, ...flags] = [process.execPath], observer = fixture.client(scenario.options) } =
    scenario;
  const file = join(folder, 'leader.mjs');
  writeFileSync(file, programOf(scenario, { endpoints: [fixture.member.url], ...scenario.options }));
  const child = spawn(node, [...flags, file]);
  onTestFinished(() => void child.kill('SIGKILL'));
  const [errors, closed] = [text(child.stderr), once(child, 'close')];
  const [endpoint] = await Promise.race([once(child.stdout, 'data'), closed]);
  if (child.exitCode !== null) throw new Error(await errors);
  await scenario.meanwhile?.(String(endpoint));
  const election = observer.elections.election('e');
  expect(await election.leader()).not.toBeNull();
  child.stdin.end();
  const [code] = await closed;
  return { code, errors: await errors, isReleased: (await election.leader()) === null };
}

async function relayTo({ member }: Fixture): Promise<Relay> {
  const relay = await Relay.to(Number(new URL(member.url).port));
  onTestFinished(() => relay.close());
  return relay;
}

describe('a leader that exits', () => {
  const preloadThreads = JSON.stringify(join(repositoryRoot, 'libs/client/dist/preload/thread.js'));
  const schemaThread = "startThread({ kind: 'schema', files: [] }, {})";
  const withInfrastructure: Scenario = {
    before: `register('data:text/javascript,');
      const { startThread } = await import(${preloadThreads});
      await once(${schemaThread}, 'online')`,
    last: schemaThread,
  };
  const withThread: Scenario = {
    before: "const thread = idleThread(); await once(thread, 'online'); thread.unref()",
  };
  const child = "spawn('cat').unref()";
  const permission = process.allowedNodeEnvironmentFlags.has('--permission')
    ? '--permission'
    : '--experimental-permission';
  const network = [...process.allowedNodeEnvironmentFlags].filter((flag) => flag === '--allow-net');

  it.each<[string, Scenario]>([
    ['an unhandled rejection', { last: "return Promise.reject(new Error('planted'))" }],
    ['an exit listener that closes the client', { leading: "process.on('exit', () => client.close())" }],
    [
      "a thread, a child process and releaseOnExit: 'always'",
      { ...withThread, last: child, releaseOnExit: 'always' },
    ],
    ['an abort listener that exits', { leading: 'leadership.signal.onabort = () => process.exit(0)' }],
    ["the threads of a loader and of the SDK's preload", withInfrastructure],
    [
      'a child process and a thread that have ended',
      { leading: "await once(spawn('true'), 'exit'); await idleThread().terminate()" },
    ],
  ])('deletes its key and reports the crash, with %s', async (_, scenario) => {
    expect(await crashLeader(await sharedMember('conclave'), scenario)).toEqual(released);
  });

  it.each<[string, Scenario]>([
    ['an unreferenced child process that began before the SDK', { before: child }],
    ['an unreferenced thread that began before the SDK', withThread],
    ['a thread that is still starting', { last: 'idleThread()' }],
    ['a child process of a later exit listener', { leading: `process.on('exit', () => ${child})` }],
    [
      'its client in a thread',
      { before: "if (isMainThread) await once(new Worker(process.argv[1]), 'exit')" },
    ],
    ['a custom transport', { before: 'options.transport = (...all) => sdk.grpcTransport(...all)' }],
    ['threads forbidden', { node: [process.execPath, permission, '--allow-fs-read=*', ...network] }],
  ])('keeps its key and reports the crash, with %s', async (_, scenario) => {
    expect(await crashLeader(await sharedMember('conclave'), scenario)).toEqual(kept);
  });

  it('reports why it keeps its key, and still deletes the key of a waiter', async () => {
    const fixture = await sharedMember('conclave');
    const lock = fixture.client().locks.mutex('busy');
    await using _held = await lock.acquire();
    const leading = `const lock = client.locks.mutex('busy');
      lock.acquire();
      while ((await lock.queue()).length < 2);`;
    const { errors, isReleased } = await crashLeader(fixture, { ...withThread, leading });
    expect(errors).toMatch(/exit-release-skipped.*elections\/e\/.*worker thread.*releaseOnExit: 'always'/);
    expect([isReleased, (await lock.queue()).length]).toEqual([false, 1]);
  });

  it('leads during exit listeners, runs no pending callback, and keeps the exit code', async () => {
    const outcome = await crashLeader(await sharedMember('conclave'), {
      leading: `process.emit('exit', 0);
        process.on('exit', () => console.error('held', leadership.isHeld()));
        leadership.signal.onabort = () => console.error('aborted')`,
      last: "queueMicrotask(() => console.error('too late')); process.exit(7)",
    });
    expect(outcome).toEqual({ isReleased: true, code: 7, errors: 'held true\naborted\n' });
  });

  // A worker of Vitest can still have the listener from an earlier spec's client, so this needs a process of its own.
  it('has one exit listener for all clients, and only while it is needed', async () => {
    const { member } = await sharedMember('conclave');
    const program = `
      const { createClient } = require('./sdk.cjs');
      const client = () => createClient({ endpoints: [${JSON.stringify(member.url)}] });
      const before = process.listenerCount('exit');
      const counts = [];
      const count = () => counts.push(process.listenerCount('exit') - before);
      async function main() {
        await client().locks.mutex('m').acquire();
        count();
        const leaderships = await Promise.all(['a', 'b'].map((name) => client().elections.election(name).campaign()));
        for (const leadership of leaderships) {
          count();
          await leadership.resign();
        }
        count();
        process.stdout.write(counts.join(), () => process.exit());
      }
      main();`;
    const { stdout } = await promisify(execFile)(process.execPath, ['-e', program], { cwd: folder });
    expect(stdout).toBe('0,1,1,0');
  });

  it.each([
    ['uses another endpoint when its own is silent', 2, released],
    ['still exits when its only endpoint is silent', 1, kept],
  ])('%s', async (_, count, outcome) => {
    const fixture = await sharedMember('conclave');
    const relays = await Promise.all(Array.from({ length: count }, () => relayTo(fixture)));
    const scenario: Scenario = {
      options: { endpoints: relays.map(({ url }) => url) },
      meanwhile: (endpoint) => relays.find(({ url }) => url === endpoint)!.fallSilent(),
      observer: fixture.client(),
    };
    expect(await crashLeader(fixture, scenario)).toEqual(outcome);
  });
});

describe.each(targets)('a leader that exits, on %s', (kind) => {
  it.skipIf(!hasEtcdctl)('uses its token, and logs in again when that is invalid', async () => {
    const fixture = await ownMember(kind, ['--bcrypt-cost=4']);
    etcdctl(fixture.address, 'user', 'add', 'root:secret');
    etcdctl(fixture.address, 'user', 'grant-role', 'root', 'root');
    etcdctl(fixture.address, 'auth', 'enable');
    const options = { auth: { username: 'root', password: 'secret' } };
    const post = (path: string, authorization = ''): Promise<Response> =>
      fetch(`${fixture.member.ownUrl}/v3/auth/${path}`, {
        method: 'POST',
        headers: authorization === '' ? {} : { authorization },
        body: JSON.stringify({ name: 'root', password: 'secret' }),
      });
    const { token } = (await (await post('authenticate')).json()) as { token: string };
    const withToken = `options.auth = { token: async () => '${token}' }`;
    expect(await crashLeader(fixture, { options, before: withToken })).toEqual(released);

    const invalidateTokens = async (): Promise<void> => {
      expect((await post('user/changepw', token)).ok).toBe(true);
      expect((await post('user/changepw', token)).ok).toBe(false);
    };
    const before = "options.auth.password = async () => 'secret'";
    expect(await crashLeader(fixture, { options, before, meanwhile: invalidateTokens })).toEqual(released);
  });

  it.skipIf(!hasEtcdctl)('reports its death after close(), without root permissions', async () => {
    const fixture = await ownMember(kind, ['--bcrypt-cost=4']);
    const commands = [
      'user add root:secret',
      'user grant-role root root',
      'user add shop:secret',
      'role add shop',
      'role grant-permission shop readwrite / --prefix',
      'user grant-role shop shop',
      'auth enable',
    ];
    for (const command of commands) etcdctl(fixture.address, ...command.split(' '));
    const auth = { username: 'shop', password: 'secret' };
    const { kv } = fixture.client({ auth });
    const key = '/conclave/instances/dev/shop/own';
    const config = { env: 'dev', app: 'shop', instanceId: 'own', cache: false } as const;
    const leading = `client.config.document$('main').subscribe({ error() {} });
      while ((await client.kv.get('${key}')) === null);
      await client.close();
      process.exit(3)`;
    const file = join(folder, 'closing.mjs');
    writeFileSync(
      file,
      programOf({ leading }, { endpoints: [fixture.member.url], auth, config, scope: 'app' }),
    );
    const child = spawn(process.execPath, [file]);
    onTestFinished(() => void child.kill('SIGKILL'));
    expect(await once(child, 'exit')).toEqual([3, null]);
    await expect.poll(() => kv.get(key)).toBeNull();
    const { revision } = await kv.range(key);
    expect((await kv.get(key, { revision: revision - 1n }))?.text).toContain('"crashed":true');
  });

  it('uses its CA, server name and client certificate', async () => {
    const authority = new TestAuthority(folder);
    authority.issue('member', { names: 'DNS:store.test' });
    const [caFile, certFile, keyFile] = ['ca.pem', 'member.pem', 'member.key'].map((name) =>
      join(folder, name),
    );
    const fixture = await Fixture.start(kind, {
      clientScheme: 'https',
      flags: [
        `--cert-file=${certFile}`,
        `--key-file=${keyFile}`,
        `--trusted-ca-file=${caFile}`,
        '--client-cert-auth',
      ],
    });
    onTestFinished(() => fixture.end());
    const options = {
      endpoints: [fixture.address],
      tls: { caFile, certFile, keyFile, serverName: 'store.test' },
    };
    expect(await crashLeader(fixture, { options })).toEqual(released);
  });
});
