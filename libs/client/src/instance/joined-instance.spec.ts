import {
  candidatesPrefix,
  checkKey,
  decodeInstance,
  decodeVerdict,
  encodeCandidate,
  encodeCheck,
  instanceKey,
  instancesPrefix,
  parseConnectionUrl,
  verdictKey,
  type VerdictRow,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { firstValueFrom } from 'rxjs';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { nextTurn } from '../base/runtime.js';
import { type SharedInstance } from '../base/shared-report.js';
import { nodeCacheFiles } from '../cache/cache-files.js';
import { fileCache } from '../cache/file-cache.js';
import { type ConclaveClient } from '../client.js';
import { identityOf } from '../config/admitting/wrapper-check.js';
import { internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { type Preloaded } from '../config/model/preloaded.js';
import { FakeCenter } from '../config/testing/fake-center.js';
import { firstDocuments } from '../preload/application.js';
import { PreloadedInstance } from '../preload/instance.js';
import { Rejections } from '../preload/rejections.js';
import { type PreloadPlan, Variables } from '../preload/variables.js';
import { InstanceChannel, instanceVariable } from '../process/instance-channel.js';
import { planOf } from '../process/process-plan.js';
import { isReady } from './combined-report.js';
import { withWrapper } from './joining.js';

const identity = { app: 'shop', env: 'dev' };
const rejoinMs = 60_000;

interface CommandSetup {
  readonly connection?: string;
  readonly socket?: string;
  readonly hasOwnCredentials?: boolean;
  readonly isOldWrapper?: boolean;
  readonly preloaded?: Preloaded;
  readonly restartsFor?: SharedInstance['restartsFor'];
}

let center: FakeCenter;
let channel: InstanceChannel;
let wrapper: ConclaveClient;
let cacheDir: string | undefined;
let command: { isRestarting: boolean; dropped: number; checks: number };

beforeEach(async () => {
  center = new FakeCenter();
  center.publish({ env: { content: 'MODE: one' }, own: { content: 'a: 1' } });
  cacheDir = undefined;
  command = { isRestarting: false, dropped: 0, checks: 0 };
  channel = new InstanceChannel({
    rejoinMs,
    clock: center.clock,
    isRestarting: () => command.isRestarting,
    failed: (error) => expect.unreachable(error.message),
    dropped: () => void (command.dropped += 1),
  });
  wrapper = client({ command: { members: channel } }, { cache: false });
  wrapper.config.addValidator((documents) => (documents.get('env')?.tree['MODE'] === 'bad' ? ['bad'] : []));
  wrapper.config.addHealthCheck(() => true);
  wrapper.config.document$('env').subscribe((view) => channel.announce({ current: [identityOf(view)] }));
  await settle();
  return () => {
    vi.unstubAllEnvs();
    channel.close();
  };
});

function client(wiring: object, options: Partial<InternalConfigOptions> = {}): ConclaveClient {
  const all: Partial<InternalConfigOptions> = { report: true, [internal]: wiring, ...options };
  const created = center.client(all);
  onTestFinished(() => created.close());
  return created;
}

/** A write to the real socket is readable in the next turn of the event loop. */
async function settle(): Promise<void> {
  for (let round = 0; round < 6; round++) {
    await nextTurn();
    await nextTurn();
    await center.clock.advance(400);
  }
}

/** A client in the command. Those with the same `connection` are in one process. */
function commandClient(
  options: Partial<InternalConfigOptions> = {},
  {
    connection,
    socket = channel.socket,
    hasOwnCredentials = false,
    isOldWrapper,
    preloaded,
    restartsFor,
  }: CommandSetup = {},
): ConclaveClient {
  const shared: SharedInstance = {
    ...identity,
    instanceId: 'pod-1',
    labels: {},
    build: 'run-1',
    namespaces: ['shop/env'],
    restartRules: { paths: [] },
    restartsFor,
    socket,
    counterSocket: channel.counterSocket,
    decisionMs: 30_000,
    cacheDir,
    ...(!isOldWrapper && { readsAssumesUp: true }),
  };
  vi.stubEnv(instanceVariable, JSON.stringify(shared));
  const wiring = { usesUrl: true, ...(connection && { connection }), ...(preloaded && { preloaded }) };
  const given = { ...identity, ...options, [internal]: wiring };
  const config = withWrapper(given, hasOwnCredentials, (warning) => center.warnings.push(warning));
  return client(config[internal]!, { instanceId: 'own', ...config });
}

async function join(...namespaces: string[]) {
  const member = commandClient({ start: { up: 'manual' } });
  for (const namespace of namespaces) member.config.document$(namespace).subscribe();
  await settle();
  const start = (): Promise<void> => (member.markUp(), settle());
  const stop = (): Promise<void> => member.close().then(settle);
  return { member, start, stop };
}

async function started(...namespaces: string[]) {
  const joined = await join(...namespaces);
  await joined.start();
  return joined;
}

/** A member that sends these messages, and responds to every check with this verdict. */
async function faultyMember(message: object, verdict?: string): Promise<Socket> {
  const socket = connect(channel.socket);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
  socket.write(`${JSON.stringify(message)}\n`);
  createInterface({ input: socket }).on('line', (line) => {
    const { id } = JSON.parse(line) as { id?: number };
    if (id !== undefined) socket.write(`${JSON.stringify({ id, verdict })}\n`);
  });
  await settle();
  return socket;
}

async function storedRow(): Promise<string> {
  return (await center.world.client().kv.get(instanceKey({ ...identity, instance: 'pod-1' })))!.text;
}

async function reported(): Promise<object> {
  const { namespaces, health } = decodeInstance(await storedRow());
  const releases = [...namespaces].map(([name, { state, release }]) => [name, `${state} ${release}`]);
  return { ...Object.fromEntries(releases), health: health?.state };
}

async function preflight(content = 'MODE: two'): Promise<VerdictRow | undefined> {
  const { kv, leases } = center.world.client();
  const id = { ...identity, check: `check-${(command.checks += 1)}` };
  const ref = { app: 'shop', namespace: 'env' };
  const text = encodeCandidate({ ref, format: 'yaml', extends: [], content, isBase: false });
  const hash = createHash('sha256').update(text).digest('hex');
  const verdictLease = await leases.grantOnce('60s');
  await kv.put(`${candidatesPrefix(id)}0`, text);
  await kv.put(checkKey(id, 'pod-1'), encodeCheck({ targets: ['pod-1'], candidates: 1, hash, verdictLease }));
  await settle();
  const entry = await kv.get(verdictKey(id, 'pod-1'));
  return entry === null ? undefined : decodeVerdict(entry.text);
}

async function expectPending(others: object = {}): Promise<void> {
  expect(await reported()).toEqual({ 'shop/env': 'applied 0', health: 'unknown', ...others });
  expect(await preflight()).toBeUndefined();
}

async function expectApplied(others: object = {}): Promise<void> {
  expect(await reported()).toEqual({ 'shop/env': 'applied 1', health: 'healthy', ...others });
  expect(await preflight()).toMatchObject({ violations: [] });
}

describe('an instance with a joined module', () => {
  it('is pending for as long as the application starts, even if that reads nothing', async () => {
    await expectApplied();
    const { start } = await join();
    await center.clock.advance(2 * rejoinMs);
    await expectPending();
    await start();
    await expectApplied();
  });

  it('is pending during a restart, with the namespaces of the module, and still rejects', async () => {
    await (await started('own')).stop();
    await expectPending({ 'shop/own': 'applied 0' });
    expect(await preflight('MODE: bad')).toMatchObject({ violations: [{ message: 'bad' }] });
    await (await join()).stop();
    await started('own');
    await expectApplied({ 'shop/own': 'applied 1' });
    await center.clock.advance(rejoinMs);
    expect(command.dropped).toBe(0);
  });

  it('reports alone when no module comes back', async () => {
    await (await started('own')).stop();
    await center.clock.advance(rejoinMs);
    await expectApplied();
    expect(command.dropped).toBe(1);
  });

  it('waits for one of several modules only after a crash or in a restart', async () => {
    await started();
    await (await started()).stop();
    await expectApplied();
    (await faultyMember({ row: await storedRow() })).destroy();
    await settle();
    await expectPending();
    const replacement = await started();
    await expectApplied();
    command.isRestarting = true;
    await replacement.stop();
    await expectPending();
  });

  it.for([{ live: [] }, { row: 'unreadable' }])(
    'is pending after a module has sent only %j',
    async (sent) => {
      await faultyMember(sent);
      await expectPending();
    },
  );

  it.for([undefined, '{"validators":1,"violations":[]}'])(
    'only rejects after the verdict %s',
    async (text) => {
      await faultyMember({ row: await storedRow() }, text);
      expect(await preflight()).toBeUndefined();
      expect(await preflight('MODE: bad')).toMatchObject({ violations: [{ message: 'bad' }] });
    },
  );

  it('is pending while only the module runs a gray release', async () => {
    const row = await storedRow();
    await faultyMember({ row: row.replace('"release":"1"', '"release":"2","gray":"canary"') });
    expect(await reported()).toMatchObject({ 'shop/env': 'applied 0' });
  });

  it('warns of a check that throws in the module', async () => {
    await started('env');
    const response = channel.all[0]!.request('broken', 'no check');
    await settle();
    expect(await response).toBeUndefined();
    expect(center.warnings).toMatchObject([
      { code: 'report-failed', message: expect.stringContaining('config center failed') },
    ]);
  });
});

describe('a client from createClient', () => {
  function reading(...given: Parameters<typeof commandClient>): ConclaveClient {
    const member = commandClient(...given);
    member.config.document$('own').subscribe();
    return member;
  }

  async function instanceNames(): Promise<readonly string[]> {
    await settle();
    await settle();
    const prefix = instancesPrefix('dev', 'shop');
    const { entries } = await center.world.client().kv.range(prefix, { prefix: true });
    return entries.map(({ key }) => key.slice(prefix.length)).filter((name) => !name.startsWith('_'));
  }

  it('reads at once, joins after 3 s, and is not expected back after it has closed', async () => {
    const member = reading();
    member.config.document$('env').subscribe();
    await settle();
    expect(member.config.current('env')?.tree).toEqual({ MODE: 'one' });
    expect(channel.all).toEqual([]);
    expect(await instanceNames()).toEqual(['pod-1']);
    expect(channel.all).toMatchObject([{ assumesUp: true }]);
    await expectApplied({ 'shop/own': 'applied 1' });
    await member.close();
    await settle();
    await expectApplied();
  });

  it('joins at once with live variables, which a later script does not withdraw', async () => {
    commandClient({ liveVariables: ['MODE'] });
    await settle();
    expect(channel.all).toMatchObject([{ assumesUp: true }]);
    reading();
    await instanceNames();
    expect([channel.all.length, channel.liveVariables]).toEqual([2, ['MODE']]);
  });

  it.for([
    ['restarts for the key', { paths: ['*'] }, []],
    ['restarts only for other keys', { paths: ['PORT'] }, ['restart-needed']],
    ['does not restart', undefined, ['restart-needed']],
  ] as const)(
    'asks for a restart only if needed, under a wrapper that %s',
    async ([, restartsFor, codes]) => {
      const member = commandClient({ start: { up: 'manual' }, restartOnly: ['MODE'] }, { restartsFor });
      member.config.document$('env').subscribe();
      await settle();
      center.publish({ env: { content: 'MODE: two' } });
      await settle();
      expect(member.config.current('env')).toMatchObject({ release: '2', tree: { MODE: 'one' } });
      expect(center.warnings.map(({ code }) => code)).toEqual(codes);
    },
  );

  it('never joins with report: false', async () => {
    reading({ report: false, liveVariables: ['MODE'], start: { up: 'manual' } });
    expect([await instanceNames(), channel.all]).toEqual([['pod-1'], []]);
  });

  it.for([
    ['labels', { labels: { role: 'worker' } }, {}],
    ['credentials', {}, { hasOwnCredentials: true }],
    ['temporary folder', {}, { socket: '/missing/socket' }],
  ] as const)('with its own %s is a second instance, and warns', async ([, options, setup]) => {
    reading({ ...options, start: { up: 'manual' } }, setup);
    expect([await instanceNames(), channel.all]).toEqual([['own', 'pod-1'], []]);
    expect(center.warnings).toMatchObject([{ code: 'instance-not-shared' }]);
  });

  it('joins a wrapper of 0.6.0 only if it reports its start', async () => {
    reading({}, { isOldWrapper: true });
    expect([await instanceNames(), channel.all, center.warnings]).toEqual([['own', 'pod-1'], [], []]);
    commandClient({ liveVariables: ['MODE'] }, { isOldWrapper: true });
    await settle();
    expect(channel.all).toEqual([]);
    expect(center.warnings).toMatchObject([{ message: expect.stringContaining('upgrade the CLI') }]);
    reading({ start: { up: 'manual' } }, { isOldWrapper: true });
    await settle();
    expect(channel.all).toHaveLength(1);
  });

  it('joins, and applies releases, after a preload that the command has turned on again', async () => {
    const url = parseConnectionUrl('conclave://localhost?env=dev&app=shop');
    const plan = planOf('preload', { url, read: () => 'MODE=' }) as PreloadPlan;
    const context = { environment: {}, root: '/', fileValues: {}, loadSchema: undefined, warn() {} };
    const variables = new Variables(plan, context);
    const preloaded = new PreloadedInstance(variables, {
      rejections: new Rejections(center.cache, ['rejected']),
      schema: undefined,
      appKey: () => undefined,
      abandoned() {},
      close: () => void preload.close(),
    });
    const preload = client({ preloaded, role: 'preload' }, { instanceId: 'preload', cache: false });
    await variables.apply(await firstDocuments(preload, plan));
    expect(await instanceNames()).toEqual(['pod-1', 'preload']);

    const member = commandClient({ liveVariables: ['MODE'] }, { preloaded });
    expect([await instanceNames(), channel.all.map(isReady)]).toEqual([['pod-1'], [true]]);
    center.publish({ env: { content: 'MODE: one\nadded: 1' } });
    await settle();
    expect(member.config.current('env')?.release).toBe('2');
  });

  it('reports by itself, and applies releases, if the wrapper was killed', async () => {
    await wrapper.close();
    const member = reading({ start: { up: 'manual' } }, { socket: import.meta.dirname });
    member.config.document$('env').subscribe();
    expect(await instanceNames()).toEqual(['pod-1']);
    expect(member.config.current('env')?.tree).toEqual({ MODE: 'one' });
    expect(center.warnings).toMatchObject([{ message: expect.stringContaining('cannot be reached') }]);
  });

  it('shares one connection with the others of its process, which is up when all of them are', async () => {
    const setup = { connection: 'one process' };
    const first = reading({}, setup);
    const second = commandClient({ start: { up: 'manual' } }, setup);
    second.config.addValidator((documents) => (documents.get('env')?.tree['MODE'] === 'own' ? ['own'] : []));
    second.config.document$('env').subscribe();
    await settle();
    expect(channel.all.map(isReady)).toEqual([false]);
    second.markUp();
    await settle();
    await expectApplied({ 'shop/own': 'applied 1' });
    expect(await preflight('MODE: own')).toMatchObject({ violations: [{ message: 'own' }] });
    await first.close();
    await settle();
    await expectApplied();
  });
});

describe('a release for a joined module', () => {
  const modeOf = ({ config }: ConclaveClient): unknown => config.current('env')?.tree['MODE'];

  /** Releases a mode that the wrapper does not accept, and returns the identities of its views. */
  async function releaseUndecided(): Promise<readonly string[]> {
    center.publish({ env: { content: 'MODE: bad' } });
    const { config } = center.client({ cache: false });
    config.document$('env').subscribe();
    await settle();
    return [identityOf(config.current('env')!)];
  }

  it('waits for the wrapper, and follows it when it changes its decision', async () => {
    const { member } = await started('env');
    const views = await releaseUndecided();
    expect(modeOf(member)).toBe('one');
    channel.announce({ rejected: views });
    await settle();
    expect(modeOf(member)).toBe('one');
    expect(center.warnings.at(-1)?.message).toContain('conclave run has rejected this release');
    channel.announce({ passed: views, rejected: [] });
    await settle();
    expect(modeOf(member)).toBe('bad');
  });

  it('is not read from the cache of a process that has not checked it', async () => {
    await (await started('env')).stop();
    const views = await releaseUndecided();
    const migration = center.client();
    migration.config.document$('env').subscribe();
    await settle();
    await migration.close();
    channel.announce({ rejected: views });
    expect(modeOf((await started('env')).member)).toBe('one');
  });

  it("is replaced at the start by the one in the wrapper's --cache-dir", async () => {
    const directory = (cacheDir = mkdtempSync(`${tmpdir()}/conclave-cache-`));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const earlier = center.client({ cache: fileCache({ directory }) });
    await firstValueFrom(earlier.config.document$('env'));
    await earlier.close();
    channel.announce({ rejected: await releaseUndecided() });
    // The virtual clock must not advance while the disk is busy.
    const read = vi.spyOn(nodeCacheFiles, 'read');
    read.mockImplementation((path) => Promise.resolve(readFileSync(path)));
    onTestFinished(() => read.mockRestore());
    const { member } = await started('env');
    expect(modeOf(member)).toBe('one');
  });
});
