import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { decodeInstance, type InstanceRow, instancesPrefix } from '@conclave/config-model';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, type TestContext, vi } from 'vitest';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { sdkFolder } from './sdk-folder.js';

const env = 'dev';
const folder = mkdtempSync(join(tmpdir(), 'conclave-stops-'));
let member: MemberProcess;
let center: CenterClient;
let client: ConclaveClient;
let apps = 0;

beforeAll(async () => {
  member = await MemberProcess.create('conclave');
  await member.startWithCenter();
  center = new CenterClient({ url: member.ownUrl, author: { kind: 'program', name: 'test' } });
  client = createClient({ endpoints: [member.address] });
  await center.createEnv({ name: env });
});
afterAll(async () => {
  await client.close();
  await member.remove();
  rmSync(folder, { recursive: true, force: true });
});

/** Each of these runs until its stdin closes. */
const script = (code: string): string[] => ['--input-type=module', '-e', `${code}; process.stdin.resume()`];
const sdk = (atEnd: string, atStart = ''): string[] =>
  script(`const { createClient, configClass } = await import('@conclave/client');
    const client = createClient({ config: { app: process.env.NAME, instanceId: 'own' } });
    await client.config.ref(configClass({ name: 'C', namespace: 'main', validate: (value) => ({ value }) }));
    ${atStart};
    process.stdin.on('end', () => { ${atEnd} })`);
const preload = ['--import', '@conclave/client/register'];
const { resolve } = createRequire(import.meta.url);
const signalExit = `(await import('file://${resolve('signal-exit')}')).onExit(() => {})`;
const onSignal = (code: string): string => `process.once('SIGTERM', () => { ${code} })`;
const run = (status: number, settle = '1ms'): string[] => [
  conclaveProgram,
  'run',
  `--settle=${settle}`,
  '--',
  'sh',
  '-c',
  `read x; exit ${status}`,
];

async function start(
  { onTestFinished }: TestContext,
  args: readonly string[],
  state: string | null = 'up-to-date',
  parameters = '',
) {
  const id = { env, app: `app-${++apps}`, namespace: 'main' };
  await center.createApp({ name: id.app });
  await center.createNamespace(id.app, { name: 'main' });
  await center.saveDraft(id, { content: 'a: 1\nb: 2', seen: '0' });
  await center.release({ env, documents: [{ app: id.app, namespace: 'main' }] });
  const prefix = instancesPrefix(env, id.app);
  const lastRows = new Map<string, InstanceRow>();
  let isDrained = false;
  const watching = client.watch.open(prefix, { prefix: true, initial: true }).subscribe((signal) => {
    for (const change of signal.kind === 'batch' ? signal.batch.changes : []) {
      isDrained ||= change.key.endsWith('/_end');
      if (change.type === 'put' && !change.key.includes('/_'))
        lastRows.set(change.key, decodeInstance(new TextDecoder().decode(change.value)));
    }
  });
  const url = `conclave://${member.address}?env=${env}&app=${id.app}&namespaces=${id.app}/main&prefix=APP${parameters}`;
  const child = spawn(process.execPath, args, {
    cwd: sdkFolder,
    env: {
      PATH: process.env['PATH'],
      XDG_CACHE_HOME: folder,
      CONCLAVE_URL: url,
      CONCLAVE_REPORT_LOCAL_VALUES: 'on',
      NAME: id.app,
      APP_B: 'preset',
    },
  });
  let stderr = '';
  child.stderr.on('data', (chunk) => (stderr += String(chunk)));
  const exited = once(child, 'exit');
  onTestFinished(() => {
    watching.unsubscribe();
    child.kill('SIGKILL');
  });
  if (state !== null)
    await vi.waitFor(
      async () => expect(await center.instances(env, id.app), stderr).toMatchObject([{ state }]),
      { interval: 250 },
    );
  /** Resolves to whether every row that the process has had was last marked as stopping. */
  const stop = async (signal?: NodeJS.Signals): Promise<boolean> => {
    if (signal === undefined) child.stdin.end();
    else child.kill(signal);
    await exited;
    await client.kv.put(`${prefix}_end`, '');
    await vi.waitFor(() => expect(isDrained).toBe(true));
    expect(lastRows.size).toBeGreaterThan(0);
    return [...lastRows.values()].every(({ stopping }) => stopping === true);
  };
  const rows = (): readonly InstanceRow[] => [...lastRows.values()];
  return { id, prefix, rows, stop, child, exited, stderr: () => stderr };
}

describe.concurrent('a real process', () => {
  it.for([
    ['closes its client', true, sdk('client.close().then(() => process.exit())')],
    ['runs out of work', true, sdk('')],
    [
      "has replaced the preload's client under another id",
      true,
      [
        ...preload,
        ...script(`await new Promise((done) => process.stdin.on('end', done).resume()); ${sdk('').at(-1)}`),
      ],
    ],
    ['is a command that succeeds', true, run(0)],
    ['is a command that fails', false, run(3)],
  ] as const)('that %s announces its stop: %s', async ([, isAnnounced, args], test) => {
    expect(await (await start(test, args)).stop()).toBe(isAnnounced);
  });

  const thread = `new (await import('node:worker_threads')).Worker('setInterval(() => {}, 1e3)', { eval: true })`;
  const closeAndFail = 'client.close().then(() => process.exit(1))';
  it.for([
    ['exits with 0', 0, sdk('process.exit()')],
    ['runs out of work with an error code', 1, sdk('process.exitCode = 1')],
    ['throws while it has a thread', 1, sdk('throw new Error()', thread)],
    ['exits with 1 after close()', 1, sdk(closeAndFail)],
    ['gets its code from an exit listener', 3, sdk('', `process.on('exit', () => (process.exitCode = 3))`)],
  ] as const)('that %s reports that, and leaves no row', async ([, code, args], test) => {
    const { stop, exited, rows, prefix } = await start(test, args);
    expect(await stop()).toBe(code === 0);
    expect(await exited).toEqual([code, null]);
    expect(rows()).toMatchObject([code === 0 ? { finished: true } : { crashed: true }]);
    expect(await client.kv.get(`${prefix}own`)).toBeNull();
  });

  // Its exit has a fixed time to start a thread and connect, so the other tests must not start processes meanwhile.
  it('that dies before its first report names its release', { concurrent: false }, async (test) => {
    const { stop, rows } = await start(test, sdk('', 'throw new Error()'), null);
    await stop();
    expect(rows()).toMatchObject([{ crashed: true }]);
    expect([...rows()[0].namespaces.values()]).toMatchObject([{ release: 1n }]);
  });

  it("that dies after close() keeps its successor's row", async (test) => {
    const closing = `process.stdin.once('data', () => client.close())`;
    const { stop, child, prefix } = await start(test, sdk('process.exit(1)', closing));
    const key = `${prefix}own`;
    const { text } = (await client.kv.get(key))!;
    child.stdin.write('close');
    await test.expect.poll(() => client.kv.get(key)).toBeNull();
    await client.kv.put(key, text);
    await stop();
    expect((await client.kv.get(key))?.text).toBe(text);
  });

  it.for([
    ['no listener', [null, 'SIGTERM'], ''],
    ['signal-exit', [null, 'SIGTERM'], signalExit],
    ['an exit with 1', [1, null], onSignal(closeAndFail)],
  ] as const)('announces a SIGTERM after a release, with %s', async ([, ending, setup], test) => {
    const { id, stop, exited, rows } = await start(test, sdk('', setup));
    await center.saveDraft(id, { content: 'a: 2', seen: '0' });
    await center.release({ env, documents: [{ app: id.app, namespace: 'main' }] });
    await test.expect.poll(() => rows()[0].namespaces.get(`${id.app}/main`)?.release).toBe(2n);
    expect(await stop('SIGTERM')).toBe(true);
    expect(await exited).toEqual(ending);
    expect(rows()[0].finished).toBeUndefined();
  });

  it('that is blocked still ends at SIGTERM', async (test) => {
    const { child, exited, stderr } = await start(
      test,
      sdk(`console.error('blocked'); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)`),
    );
    child.stdin.end();
    await test.expect.poll(stderr).toContain('blocked');
    child.kill('SIGTERM');
    expect(await exited).toEqual([null, 'SIGTERM']);
  });

  it.for(['SIGTERM', 'SIGINT'] as const)(
    'with the preload names a preset variable, and announces %s',
    async (signal, test) => {
      const { id, stop } = await start(test, [...preload, ...script('')]);
      const { namespaces } = await center.incidents.explainKey(id, 'b');
      expect(namespaces[0]?.variants).toMatchObject([
        { value: 'preset', source: { kind: 'variable', name: 'APP_B' } },
      ]);
      expect(await stop(signal)).toBe(true);
    },
  );

  it.for([
    ['signal-exit', [null, 'SIGTERM'], [...preload, ...script(signalExit)]],
    [
      'signal-exit, loaded first',
      [null, 'SIGTERM'],
      ['--import', `data:text/javascript,${signalExit}`, ...preload, ...script('')],
    ],
    [
      'an exit with an open client',
      [143, null],
      [...preload, ...script(`${onSignal('process.exit(143)')}; ${sdk('').at(-1)}`)],
    ],
    [
      'an error',
      [1, null],
      ['--unhandled-rejections=none', ...preload, ...script(onSignal('throw new Error()'))],
    ],
  ] as const)('with the preload announces a SIGTERM that ends in %s', async ([, ending, args], test) => {
    const { stop, exited } = await start(test, args);
    expect(await stop('SIGTERM')).toBe(true);
    expect(await exited).toEqual(ending);
  });

  it('with the preload keeps its report while loading blocks it, until it listens', async (test) => {
    const { id, stop, child, stderr } = await start(test, [
      ...preload,
      '-e',
      `setInterval(() => {}, 1000);
      process.on('SIGUSR2', () => {
        console.error('loading');
        require('node:fs').readFileSync(0);
        require('node:net').createServer().listen(0, '127.0.0.1');
      })`,
    ]);
    const capabilities = async () => (await center.instances(env, id.app))[0].capabilities;
    child.kill('SIGUSR2');
    await test.expect.poll(stderr).toContain('loading\n');
    // Without the thread, the report would expire before this lease.
    const later = await client.leases.grantOnce('16s');
    await vi.waitFor(async () => expect(await client.leases.list()).not.toContain(later), {
      interval: 500,
      timeout: 60_000,
    });
    expect(await capabilities()).toContain('loading');
    child.stdin.end();
    await vi.waitFor(async () => expect(await capabilities()).not.toContain('loading'));
    expect(await stop('SIGTERM')).toBe(true);
    expect(stderr()).not.toContain('keep-alive');
  });

  it('with the preload and a client warns once that authentication is disabled', async (test) => {
    const args = [...preload, ...sdk('client.close()')];
    const { stop, stderr } = await start(test, args, 'up-to-date', '&token=shop:secret');
    await stop();
    expect(stderr().match(/authentication is disabled/g)).toHaveLength(1);
  });

  it('of conclave run is pending until its command has settled', async (test) => {
    expect(await (await start(test, run(0, '10m'), 'pending')).stop('SIGTERM')).toBe(true);
  });
});
