import { type CreateRelease } from '@conclave/center-api';
import { type ConfigOptions } from '@conclave/client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { upTo } from '../../testing/limited-class.js';
import { ann, billing, ProcessClock, RolloutWorld } from '../../testing/rollout-world.js';

const notesPrefix = '/conclave/instances/prod/shop/_begun/';
const never = () => new Promise<never>(() => undefined);
const remembered = { state: 'rejected', isRemembered: true };

let world: RolloutWorld;
/** The instances whose validator has received a candidate, once for each check. */
let validated: string[];
let clocks: Map<string, ProcessClock>;

beforeEach(async () => {
  world = await RolloutWorld.open(0);
  validated = [];
  clocks = new Map();
  delaySuspendedWriters();
});
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

/** A suspended instance still gets events from the in-memory store, so its verdicts and notes must wait here. */
function delaySuspendedWriters() {
  const { store } = world.store;
  const [put, txn] = [store.put.bind(store), store.txn.bind(store)];
  const whenRunning = async (pattern: RegExp, bytes: Uint8Array | undefined) => {
    const clock = clocks.get(pattern.exec(new TextDecoder().decode(bytes))?.[1] ?? '');
    if (clock?.isSuspended) await new Promise<void>((resolve) => clock.setTimer(0, resolve));
  };
  store.put = (request, options) => whenRunning(/(pod-\d+)$/, request.key).then(() => put(request, options));
  store.txn = async (request, options) => {
    const first = request.success[0]?.request;
    if (first?.$case === 'request_put') await whenRunning(/"instanceId":"(.*?)"/, first.value.value);
    return txn(request, options);
  };
}

/** The value `mode` of a candidate selects what its validator does. */
async function start(instanceId: string, options: Partial<ConfigOptions> = {}) {
  const clock = new ProcessClock(world.conclave.clock);
  const identity = { app: 'shop', env: 'prod', instanceId, build: '1', report: true, environment: {} };
  const client = world.conclave.client({ clock, config: { ...identity, ...options } });
  clocks.set(instanceId, clock);
  client.config.addValidator((documents, { purpose }) => {
    const mode = documents.get('billing')?.tree['mode'];
    if (purpose !== 'preflight') return [];
    validated.push(instanceId);
    if (mode === 'abort') clock.suspend();
    if (mode === 'abort-later') clock.setTimer(500, () => clock.suspend());
    return mode === 'abort' || mode === 'hang' ? never() : [];
  });
  client.config.document$('billing').subscribe();
  await world.conclave.advance('2s');
  return { client, clock };
}

async function startFleet(size: number) {
  const pods = [];
  for (let at = 1; at <= size; at += 1) pods.push(await start(`pod-${at}`));
  return pods;
}

const edit = (mode: string) => world.edit({ mode }, [billing]);
const notes = async () => (await world.store.kv.range(notesPrefix, { prefix: true })).entries;

function send(more: Partial<CreateRelease> = {}, { center } = world.any) {
  const request = { env: 'prod', documents: [billing], dryRun: true, preflight: { block: true }, ...more };
  return center.releases.release(ann, request);
}

async function check(more?: Partial<CreateRelease>) {
  return (await world.whileTimePasses(send(more))).preflight?.groups;
}

it('costs one of ten instances, however often and through whichever center the draft is checked', async () => {
  await startFleet(10);
  await world.startCenter();
  await edit('abort');
  const results = await world.whileTimePasses(Promise.all(world.centers.map((each) => send({}, each))));
  for (const { preflight } of results)
    expect(preflight).toMatchObject({ isBlocked: true, groups: [{ ...remembered, begunBy: 'pod-10' }] });
  await start('pod-10');
  expect(await check()).toMatchObject([remembered]);
  world.conclave.compact();
  await expect(check({ dryRun: false })).rejects.toThrow('pod-10 went missing after it began to check');
  expect(new Set(validated)).toEqual(new Set(['pod-10']));
  expect(await world.any.center.instances.list(ann, 'prod')).toHaveLength(10);
});

it('spares a newer instance while the crashed one is still listed', async () => {
  await startFleet(2);
  await edit('abort');
  const first = send();
  await world.conclave.advance('3s');
  await start('pod-3');
  expect(await check({ preflight: { again: true } })).toMatchObject([{ begunBy: 'pod-2' }]);
  await world.whileTimePasses(first);
  expect(validated).toEqual(['pod-2']);
});

it('lets one instance begin when concurrent checks have chosen two', async () => {
  const older = await start('pod-1');
  await edit('hang');
  older.clock.suspend();
  const first = send();
  await start('pod-2');
  const second = send();
  await world.conclave.settle();
  older.clock.resume();
  await world.whileTimePasses(Promise.all([first, second]));
  expect(new Set(validated)).toEqual(new Set(['pod-2']));
});

it('remembers the rejection for this candidate and build, until a dry run checks again', async () => {
  await startFleet(3);
  await edit('abort');
  await check();
  await edit('corrected');
  expect(await check()).toMatchObject([{ state: 'passed' }]);
  await edit('abort');
  const again = { block: true, again: true };
  await expect(check({ dryRun: false, preflight: again })).rejects.toThrow('pod-3 went missing');
  expect(await check({ preflight: again })).toMatchObject([{ ...remembered, begunBy: 'pod-2' }]);
  await start('pod-4', { build: '2' });
  expect(await check()).toMatchObject([{ begunBy: 'pod-2' }, { begunBy: 'pod-4' }]);
});

it('blocks a plain release after a crash', async () => {
  await startFleet(2);
  await edit('abort');
  await expect(check({ dryRun: false, preflight: undefined })).rejects.toThrow('pod-2 went missing');
});

it('asks a healthy instance first, and does not blame the draft for the crash of a failing one', async () => {
  const [healthy, ...failing] = await startFleet(3);
  for (const { client } of failing) client.config.addHealthCheck(() => false);
  await world.conclave.advance('20s');
  await edit('fine');
  expect(await check()).toMatchObject([{ state: 'passed', checkedBy: ['pod-1'] }]);
  await world.whileTimePasses(healthy!.client.close());
  await edit('abort');
  validated = [];
  const silent = { reason: 'no-response', begunBy: 'pod-3', isRemembered: true };
  expect([await check(), await check(), validated]).toMatchObject([[silent], [silent], ['pod-3']]);
  expect(await world.whileTimePasses(send({ dryRun: false }))).toHaveProperty('revision');
});

it('remembers a crash that follows the response', async () => {
  await startFleet(2);
  await edit('abort-later');
  await check();
  await world.conclave.advance('20s');
  expect([await check(), validated]).toMatchObject([[remembered], ['pod-2']]);
});

it('remembers a crash while a resource connects', async () => {
  await world.release({ max: 1 }, [billing]);
  for (const { client, clock } of await startFleet(2)) {
    await client.config.resource(await client.config.ref(upTo(10)), {
      name: 'pool',
      preflight: true,
      create: (_, { purpose }) => (purpose === 'preflight' ? clock.suspend() : {}),
      dispose: () => undefined,
    });
  }
  await world.conclave.advance('2s');
  await world.edit({ max: 2 }, [billing]);
  validated = [];
  for (const _ of [1, 2]) await expect(check({ dryRun: false })).rejects.toThrow('pod-2 went missing');
  expect(validated).toEqual(['pod-2']);
});

it('takes neither a slow validator nor an announced stop for a rejection', async () => {
  const [, slow] = await startFleet(2);
  await edit('hang');
  const before = world.conclave.clock.monotonic();
  expect(await check()).toMatchObject([{ state: 'not-checked', begunBy: 'pod-2' }]);
  expect(world.conclave.clock.monotonic() - before).toBeLessThan(6_000);
  await world.whileTimePasses(slow!.client.close());
  expect(await check()).toMatchObject([{ state: 'not-checked', begunBy: 'pod-1' }]);
});

it('skips instances that have not begun, which run no validator when they wake up', async () => {
  const [, ...frozen] = await startFleet(8);
  await edit('fine');
  for (const { clock } of frozen) clock.suspend();
  expect(await check({ dryRun: false })).toMatchObject([{ state: 'passed', checkedBy: ['pod-1'] }]);
  for (const { clock } of frozen) clock.resume();
  await world.conclave.advance('1s');
  expect([validated, await notes()]).toEqual([['pod-1'], []]);
});

it('does not blame the draft for a later crash of the instance that has checked it', async () => {
  const [, checker] = await startFleet(2);
  await edit('fine');
  await check();
  await world.conclave.advance('4s');
  checker!.clock.suspend();
  expect(await check()).toMatchObject([{ state: 'passed', checkedBy: ['pod-1'] }]);
});

it('deletes malformed notes, and the oldest ones beyond the limit', async () => {
  await startFleet(1);
  const note = '{"version":1,"instance":"gone","instanceId":"gone","startedAt":1}';
  for (let at = 100; at < 210; at += 1) await world.store.kv.put(`${notesPrefix}${at}`, note);
  await world.store.kv.put(`${notesPrefix}malformed`, note.replace('gone', ''));
  await edit('fine');
  expect(await check({ dryRun: false })).toMatchObject([{ state: 'passed' }]);
  const kept = (await notes()).map(({ key }) => key.slice(notesPrefix.length));
  expect([kept.length, kept[0], kept.at(-1)]).toEqual([101, '109', '209']);
});
