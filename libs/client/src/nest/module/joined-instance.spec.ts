import {
  candidatesPrefix,
  checkKey,
  decodeInstance,
  decodeVerdict,
  encodeCandidate,
  encodeCheck,
  instanceKey,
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
import { nextTurn } from '../../base/runtime.js';
import { nodeCacheFiles } from '../../cache/cache-files.js';
import { fileCache } from '../../cache/file-cache.js';
import { type ConclaveClient } from '../../client.js';
import { identityOf } from '../../config/admitting/wrapper-check.js';
import { internal, type InternalConfigOptions } from '../../config/model/config-options.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { InstanceChannel, joinInstance, type SharedInstance } from '../../process/instance-channel.js';

const identity = { app: 'shop', env: 'dev' };
const rejoinMs = 60_000;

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
  wrapper = client({ members: channel }, { cache: false });
  wrapper.config.addValidator((documents) => (documents.get('env')?.tree['MODE'] === 'bad' ? ['bad'] : []));
  wrapper.config.addHealthCheck(() => true);
  wrapper.config.document$('env').subscribe((view) => channel.announce({ current: [identityOf(view)] }));
  await settle();
  return () => channel.close();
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

async function join(...namespaces: string[]) {
  const shared: SharedInstance = {
    ...identity,
    instanceId: 'pod-1',
    labels: {},
    build: 'run-1',
    namespaces: ['shop/env'],
    restartRules: { paths: [] },
    socket: channel.socket,
    counterSocket: channel.counterSocket,
    decisionMs: 30_000,
    cacheDir,
  };
  const link = await joinInstance(shared);
  const member = client({ link });
  for (const namespace of namespaces) member.config.document$(namespace).subscribe();
  await settle();
  const start = (): Promise<void> => (link.start(), settle());
  const stop = (): Promise<void> => member.close().then(settle);
  return { member, link, start, stop };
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
