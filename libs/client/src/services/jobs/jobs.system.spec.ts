import { jobRows, withEndedRuns } from '@conclave/config-model';
import { protocolErrors } from '@conclave/protocol';
import { CronTime } from 'cron';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { toConclaveError } from '../../base/error-mapping.js';
import { TransportError } from '../../base/transport.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { type JobRun } from './job-runner.js';
import { machineZone } from './time-zones.js';
import { type JobOptions } from './timed-job.js';

const minute = 60_000;
const prefix = 'schedules/sync/';
let world: FakeWorld;
let runs: string[];
let zero: number;
let work: (run: JobRun) => unknown;

beforeEach(() => {
  world = new FakeWorld();
  zero = Date.parse('2026-03-01T00:01:00Z') - world.clock.wall();
  runs = [];
  work = () => undefined;
});

const wall = () => world.clock.wall() + zero;
const hhmm = (ms: number) => new Date(ms).toISOString().slice(11, 16);
const pass = (minutes: number) => world.clock.advance(minutes * minute);
const hang = () => new Promise(() => undefined);
const isWrite = (request: unknown) => (request as { compare: unknown[] }).compare.length > 0;

async function start(options: Partial<JobOptions> = {}, aheadMs = 0) {
  let isAlive = true;
  const client = world.client('', {
    wall: () => wall() + aheadMs,
    monotonic: () => world.clock.monotonic(),
    setTimer: (ms, callback) => world.clock.setTimer(ms, () => void (isAlive && callback())),
  });
  const run = (given: JobRun) => (runs.push(hhmm(given.dueAt.getTime())), work(given));
  const schedule = { expression: '*/5 * * * *', timeZone: 'UTC' };
  const job = client.schedules.job('sync', run, { parser: CronTime, schedule, ...options });
  await world.clock.settle();
  return { client, job, kill: () => void (isAlive = false) };
}

async function stored() {
  const { kv } = world.client();
  const active = world.store.keys().flatMap((key) => key.split(jobRows.active.key(prefix))[1] ?? []);
  return withEndedRuns(jobRows.record.decode((await kv.get(`${prefix}record`))!.text), new Set(active), 0);
}

async function history() {
  return (await stored()).entries.map(
    ({ state, at, until, count, trigger }) =>
      `${state} ${hhmm(at)}${until ? `-${hhmm(until)} x${count}` : ''}${trigger ? ` ${trigger}` : ''}`,
  );
}

const warnings = () => world.warnings.map(({ message }) => message).join('\n');

describe('the record of a job', () => {
  it('has each run once, with its instance, duration and error, but not the message', async () => {
    await Promise.all([start(), start(), start()]);
    await pass(5);
    work = () =>
      new Promise((_, reject) =>
        world.clock.setTimer(700, () => reject(Object.assign(new TypeError('hunter2'), { code: 'E1' }))),
      );
    await pass(5);
    expect(runs).toEqual(['00:05', '00:10']);
    const record = await stored();
    expect(record.entries).toMatchObject([
      { state: 'succeeded', instance: 'host:1' },
      { state: 'failed', durationMs: 700, error: 'TypeError (E1)' },
    ]);
    expect([record.lastSuccess, record.lastFailure]).toEqual(record.entries);
    expect(hhmm(record.nextAt!)).toBe('00:15');
    expect(JSON.stringify(record.entries)).not.toContain('hunter2');
  });

  it('costs two transactions per run, keeps 20 runs, and outlives them with the last failure', async () => {
    work = () => Promise.reject(new Error('first'));
    await start();
    await pass(5);
    work = () => undefined;
    await pass(2);
    const { revision } = world.store;
    await pass(150);
    // The third revision is the expiry of the claim.
    expect(world.store.revision - revision).toBe(30n * 3n);
    expect(await stored()).toMatchObject({ entries: { length: 20 }, lastFailure: { error: 'Error' } });
    expect(world.store.keys()).toEqual([`${prefix}record`]);
  });

  it('does not repeat a claim that has lost a conflict once it is too late to run', async () => {
    await start({ ttl: '2s' });
    await world.clock.advance(4 * minute - 100);
    const deliver = world.store.delayRequest('txn', isWrite);
    await world.clock.advance(1_200);
    world.store.putKey(`${prefix}record`, jobRows.record.encode(await stored()));
    const { revision } = world.store;
    deliver();
    await pass(1);
    expect([runs, await history()]).toEqual([[], ['missed 00:05']]);
    // The only write records the missed time.
    expect(world.store.revision - revision).toBe(1n);
  });

  it('does not repeat a catch-up that has lost a conflict once a newer time is due', async () => {
    const { kill } = await start({ catchUp: '6h' });
    kill();
    await world.clock.advance(9 * minute - 1_000);
    let writes = 0;
    // The first write records the missed time, and the second one claims it.
    const deliver = world.store.delayRequest('txn', (request) => isWrite(request) && ++writes === 2);
    await start({ catchUp: '6h' });
    await world.clock.advance(2_000);
    deliver();
    await pass(1);
    expect([runs, await history()]).toEqual([['00:10'], ['missed 00:05', 'succeeded 00:10']]);
  });

  it('shows a run as lost when its instance dies, and never repeats it', async () => {
    work = hang;
    const { kill } = await start({ catchUp: '6h' });
    await pass(4.5);
    expect(await history()).toEqual(['running 00:05']);
    kill();
    await pass(1);
    await start({ catchUp: '6h' });
    expect([runs, await history()]).toEqual([['00:05'], ['lost 00:05']]);
  });

  it('shows a run again that has outlasted an outage, and then its result', async () => {
    let end = () => undefined as void;
    work = () => new Promise<void>((resolve) => (end = resolve));
    await start();
    await pass(4.5);
    world.store.partition();
    await pass(1);
    world.store.heal();
    await pass(1);
    expect(await history()).toEqual(['running 00:05']);
    world.store.partition();
    end();
    await pass(1);
    world.store.heal();
    await pass(1);
    expect(await history()).toEqual(['succeeded 00:05']);
  });

  it('gets a delayed result from an instance that loses every later claim', async () => {
    const schedule = { expression: '* * * * * *' };
    work = () => runs.length === 1 && world.store.refuse('txn');
    await start({ schedule });
    await world.clock.advance(1_000);
    await start({ schedule }, 900);
    await world.clock.advance(15_000);
    expect((await stored()).entries.filter(({ instance }) => instance === 'host:1')).toMatchObject([
      { state: 'succeeded' },
    ]);
  });

  it('has one entry for all times that a hung run blocks', async () => {
    work = hang;
    await Promise.all([start({ waitForCompletion: true }), start({ waitForCompletion: true })]);
    await pass(150);
    expect(await history()).toEqual(['running 00:05', 'skipped 00:10-02:30 x29']);
  });

  it('keeps a hung run behind 20 later ones', async () => {
    work = () => (runs.length === 1 ? hang() : undefined);
    await start();
    await pass(150);
    expect((await history()).slice(0, 2)).toEqual(['running 00:05', 'succeeded 00:55']);
  });

  it('shows the result of a run that ends after 20 later ones', async () => {
    let end = () => undefined as void;
    work = () => (runs.length === 1 ? new Promise<void>((resolve) => (end = resolve)) : undefined);
    await start();
    await pass(150);
    end();
    await pass(1);
    expect((await history()).slice(-2)).toEqual(['succeeded 02:30', 'succeeded 00:05']);
  });

  it('has one entry for a year without an instance', async () => {
    await (await start()).client.close();
    zero += 365 * 24 * 60 * minute;
    await start();
    expect(await history()).toEqual(['missed 00:05-00:00 xundefined']);
    expect(warnings()).toContain('missed all runs from 2026-03-01T00:05:00.000Z to 2027-03-01T00:00:00.000Z');
    expect(runs).toEqual([]);
  });

  it('runs once when the response to the claim is lost', async () => {
    await start();
    world.store.dropAnswers('txn', 1, isWrite);
    await pass(5);
    expect([runs, await history()]).toEqual([['00:05'], ['succeeded 00:05']]);
  });

  it('calls a time unknown that schedules.claim has claimed', async () => {
    await start({ catchUp: '6h' });
    await pass(3.9);
    expect(await world.client().schedules.claim('sync', new Date('2026-03-01T00:05:00Z'))).toBe(true);
    await pass(3);
    expect([runs, await history()]).toEqual([[], ['unknown 00:05']]);
  });

  it('is not blocked by an instance whose clock was a day ahead', async () => {
    await start();
    const { client } = await start({}, 24 * 60 * minute);
    await pass(5);
    await client.close();
    runs = [];
    await pass(10);
    expect([runs, hhmm((await stored()).nextAt!)]).toEqual([['00:10', '00:15'], '00:20']);
  });

  it('follows the newest deployment without a false miss', async () => {
    const old = await start();
    await start({ schedule: { expression: '0 * * * *', timeZone: 'UTC' } });
    await pass(5);
    await old.client.close();
    await pass(60);
    expect(await history()).toEqual(['succeeded 00:05', 'succeeded 01:00']);
  });

  it('is replaced when it is malformed, and kept when it is newer', async () => {
    world.store.putKey(`${prefix}record`, '{');
    await start();
    expect(await history()).toEqual([]);
    world.store.putKey(`${prefix}record`, '{"version":2}');
    await start();
    await pass(5);
    expect([runs, (await world.client().kv.get(`${prefix}record`))?.text]).toEqual([
      ['00:05'],
      '{"version":2}',
    ]);
  });
});

describe('wrong clocks', () => {
  it('do not repeat a time whose entry has left the record', async () => {
    await start();
    await pass(150);
    await start({}, -140 * minute);
    await pass(10);
    expect(runs).toEqual([...new Set(runs)]);
    expect((await history()).filter((entry) => !entry.startsWith('succeeded'))).toEqual([]);
    expect(warnings()).toContain('check the clocks of all instances');
  });

  it('do not stop a job after they are corrected, however many runs they began', async () => {
    await start();
    zero += 24 * 60 * minute;
    await pass(150);
    zero -= 24 * 60 * minute;
    runs = [];
    await pass(10);
    expect([runs, hhmm((await stored()).nextAt!)]).toEqual([['02:35', '02:40'], '02:45']);
  });

  it('do not stop a job whose record they began', async () => {
    await (await start({}, 24 * 60 * minute)).client.close();
    await start();
    await pass(150);
    expect(runs).toHaveLength(30);
  });

  it('do not stop a job whose record they began, if it already has a run at the correct time', async () => {
    await (await start({}, 24 * 60 * minute)).client.close();
    const entries = [{ state: 'succeeded', at: Date.parse('2026-03-01T00:05:00Z'), id: 'r' }] as const;
    world.store.putKey(`${prefix}record`, jobRows.record.encode({ ...(await stored()), entries }));
    await start();
    await pass(150);
    expect([runs[0], runs.length]).toEqual(['00:10', 29]);
  });

  it('record a miss when they jump over a time', async () => {
    await start({ schedule: { expression: '0 * * * *', timeZone: 'UTC' } });
    zero += 70 * minute;
    await pass(1);
    expect(await history()).toEqual(['missed 01:00']);
  });

  it('may have fractions of a millisecond', async () => {
    await start({}, 0.5);
    await pass(10);
    expect(await history()).toEqual(['succeeded 00:05', 'succeeded 00:10']);
  });
});

describe('the end of daylight saving time', () => {
  // The parser resolves a repeated hour by the present season, so one of the two zones shows each fault.
  describe.for([
    ['Europe/Berlin', '2026-10-25T01:00Z'],
    ['Australia/Sydney', '2026-04-04T16:00Z'],
  ] as const)('in %s', ([timeZone, change]) => {
    it.for([
      ['*/30 * * * *', [-60, -30, 0, 30, 60, 90]],
      ['30 2 * * *', [-30]],
      ['30 3 * * *', [90]],
    ] as const)('runs %s at the right times, also after a restart', async ([expression, minutes]) => {
      const options = { schedule: { expression, timeZone }, catchUp: '6h' } as const;
      zero += Date.parse(change) - 70 * minute - wall();
      await start(options);
      await pass(80);
      await start(options);
      await pass(90);
      const times = minutes.map((each) => hhmm(Date.parse(change) + each * minute));
      expect([runs, await history()]).toEqual([times, times.map((time) => `succeeded ${time}`)]);
    });
  });
});

describe('a late run', () => {
  const seconds = (count: number) => world.clock.advance(count * 1_000);

  /** Leaves a record that predates 00:05, and lets that time pass by some seconds without an instance. */
  async function stopBefore(lateSeconds: number) {
    await (await start()).client.close();
    await seconds(240 + lateSeconds);
  }

  it.for([
    [23, ['00:05'], ['succeeded 00:05']],
    [31, [], ['missed 00:05']],
  ] as const)('after an outage until %i s after the time gives %j', async ([endsAt, ...expected]) => {
    await Promise.all([start(), start()]);
    await seconds(239);
    world.store.partition();
    await seconds(1 + endsAt);
    world.store.heal();
    await pass(1);
    expect([runs, await history()]).toEqual(expected);
    expect(warnings().match(/could not be claimed/g)).toHaveLength(2);
  });

  it('takes only the newest time of an outage', async () => {
    await start({ schedule: { expression: '*/20 * * * * *', timeZone: 'UTC' } });
    const times: number[] = [];
    work = ({ dueAt }) => times.push(dueAt.getUTCSeconds());
    world.store.partition();
    await seconds(48);
    world.store.heal();
    await seconds(11);
    expect(times).toEqual([40]);
  });

  it('happens once after a claim that was stored although every response was lost', async () => {
    await start();
    await seconds(239);
    const respond = world.store.holdAnswer('txn', isWrite);
    await seconds(1.1);
    await start();
    world.store.partition();
    await seconds(20);
    respond();
    world.store.heal();
    await pass(1);
    expect([runs, await history()]).toEqual([['00:05'], ['succeeded 00:05']]);
  });

  it('does not repeat the run of an instance that had reached the store', async () => {
    await start();
    await seconds(239);
    await start({}, -2_000);
    await seconds(2);
    world.store.partition();
    await seconds(15);
    world.store.heal();
    await pass(1);
    expect(warnings()).toContain('could not be claimed');
    expect([runs, await history()]).toEqual([['00:05'], ['succeeded 00:05']]);
  });

  it('follows a failure between the claim and the marker', async () => {
    await start({ waitForCompletion: true });
    await seconds(239);
    const respond = world.store.holdAnswer('txn', isWrite);
    await seconds(1.1);
    world.store.refuse('txn');
    respond();
    await pass(1);
    expect(warnings()).toContain('could not be marked');
    expect([runs, await history()]).toEqual([['00:05'], ['succeeded 00:05']]);
  });

  it.for([
    [29, ['00:05'], ['succeeded 00:05']],
    [31, [], ['missed 00:05']],
  ] as const)('of instances that start %i s after the time gives %j', async ([late, ...expected]) => {
    await stopBefore(late);
    await Promise.all([start(), start()]);
    await start();
    await pass(1);
    expect([runs, await history()]).toEqual(expected);
  });

  it('waits for the store at the start', async () => {
    await stopBefore(1);
    world.store.partition();
    await start();
    await seconds(22);
    world.store.heal();
    await pass(1);
    expect(runs).toEqual(['00:05']);
  });

  it('leaves out a time before the first record', async () => {
    await seconds(245);
    await start();
    await start();
    await pass(1);
    expect([runs, await history()]).toEqual([[], []]);
  });

  it('leaves out a time before the schedule', async () => {
    await stopBefore(5);
    await start({ schedule: { expression: '5 * * * *', timeZone: 'UTC' } });
    await pass(1);
    expect(runs).toEqual([]);
  });

  it('leaves out a time that was claimed without a record', async () => {
    await stopBefore(0);
    await world.client().schedules.claim('sync', new Date('2026-03-01T00:05:00Z'));
    await seconds(5);
    await start();
    await pass(1);
    expect([runs, await history()]).toEqual([[], ['unknown 00:05']]);
  });

  it('leaves out the times of a migration, because a claim in the former scope can have expired', async () => {
    const config = { app: 'shop', env: 'dev', cache: false, report: false } as const;
    const schedule = { expression: '0 * * * *', timeZone: 'UTC' };
    const startWith = (options: Partial<JobOptions>) => {
      const client = world.client('', world.clock, config);
      const run = ({ dueAt }: JobRun) => runs.push(hhmm(dueAt.getTime()));
      return client.schedules.job('sync', run, { parser: CronTime, schedule, ...options });
    };
    const migrating = { scope: 'app', migrateFrom: 'global', ttl: '10m' } as const;
    await world.clock.advance(60 * minute - (world.clock.wall() % (60 * minute)) + 55 * minute);
    startWith({ scope: 'global' });
    const job = startWith(migrating);
    await pass(1);
    await job.stop();
    await pass(6);
    startWith(migrating);
    await pass(1);
    expect(runs).toHaveLength(1);
  });

  it('leaves out a time whose run a restore may have undone', async () => {
    await stopBefore(5);
    const header = world.store.header.bind(world.store);
    const revision = BigInt(wall()) * 1_000n;
    world.store.header = () => ({ ...header(), revision });
    await start();
    await pass(1);
    expect([runs, await history()]).toEqual([[], ['unknown 00:05']]);
  });
});

describe('instances in different time zones', () => {
  const expression = '0 3 * * *';
  const zones = ['Pacific/Chatham', 'Pacific/Marquesas'].filter((zone) => zone !== machineZone());

  it('warn once if the zone is the default', async () => {
    await start({ schedule: { expression, timeZone: zones[0] } });
    await start({ schedule: { expression } });
    await pass(1);
    expect(warnings().match(/set timeZone/g)).toHaveLength(1);
    expect(warnings()).toContain(`${machineZone()}, but another instance has scheduled it in ${zones[0]}`);
  });

  it('do not warn of a deployment that changes the option', async () => {
    await start({ schedule: { expression, timeZone: zones[0] } });
    await start({ schedule: { expression, timeZone: machineZone() } });
    expect(warnings()).toBe('');
  });
});

describe('catchUp', () => {
  const catchUp = '6h';

  it('runs the newest time of an outage of the store once', async () => {
    await Promise.all([start({ catchUp }), start({ catchUp })]);
    world.store.partition();
    await pass(16);
    world.store.heal();
    await pass(1);
    expect(runs).toEqual(['00:15']);
    expect(await history()).toEqual(['missed 00:05-00:10 x2', 'succeeded 00:15 catch-up']);
    expect(warnings()).toContain('missed 3 runs');
  });

  describe('with waitForCompletion', () => {
    const options = { catchUp, waitForCompletion: true } as const;

    /** The run of 00:05 ends during an outage, and the restarted store still has its marker at 00:11. */
    async function loseTheEndOfARun() {
      const first = await start(options);
      work = () => new Promise<void>((resolve) => world.clock.setTimer(1_000, resolve));
      await pass(4);
      world.store.partition();
      // Like a restart of the store, each election gives the marker its full TTL again.
      for (let step = 0; step < 12; step += 1) {
        await pass(0.5);
        world.store.moveLeader();
      }
      return first;
    }

    it("removes the marker of the instance's own ended run", async () => {
      await loseTheEndOfARun();
      world.store.heal();
      await pass(0.5);
      expect(await history()).toEqual(['succeeded 00:05', 'succeeded 00:10 catch-up']);
    });

    it("outwaits the marker of another instance's ended run", async () => {
      const first = await loseTheEndOfARun();
      first.kill();
      world.store.heal();
      await start(options);
      await pass(0.5);
      expect(runs).toEqual(['00:05']);
      await pass(1);
      expect([runs, (await history()).at(-1)]).toEqual([['00:05', '00:10'], 'succeeded 00:10 catch-up']);
    });

    it('skips the time while the marker is renewed', async () => {
      await (await start(options)).client.close();
      await pass(6);
      await world.client().schedules.markRunning('sync');
      await start(options);
      await pass(2);
      expect([runs, await history()]).toEqual([[], ['skipped 00:05']]);
    });
  });

  it('runs a time that was due just before the start at once', async () => {
    await (await start({ catchUp })).client.close();
    await pass(4.1);
    await start({ catchUp });
    expect([runs, await history()]).toEqual([['00:05'], ['succeeded 00:05 catch-up']]);
    expect(warnings()).toContain('was missed, and is caught up now');
  });

  it('runs a time whose claim was stored although every response was lost', async () => {
    await start({ catchUp });
    await pass(3.9);
    const respond = world.store.holdAnswer('txn', isWrite);
    await pass(0.11);
    world.store.partition();
    await pass(1);
    respond();
    world.store.heal();
    await pass(1);
    expect([runs, await history()]).toEqual([['00:05'], ['succeeded 00:05 catch-up']]);
  });

  it.for([
    ['before it was enabled', {}, { catchUp }],
    ['too long ago', { catchUp: '90s' }, { catchUp: '90s' }],
    ['of another schedule', { catchUp }, { catchUp, schedule: { expression: '5 * * * *', timeZone: 'UTC' } }],
  ] as const)('leaves out a time %s', async ([, before, after]) => {
    await (await start(before)).client.close();
    await pass(6);
    await start(after);
    await pass(1);
    expect([runs, await history()]).toEqual([[], ['missed 00:05']]);
  });

  it.for(['its revision', 'its cluster ID'])(
    'leaves out the times before a restore, known by %s',
    async (sign) => {
      await (await start({ catchUp })).client.close();
      await pass(11);
      const header = world.store.header.bind(world.store);
      const restored = sign === 'its revision' ? { revision: BigInt(wall()) * 1_000n } : { cluster_id: 7n };
      world.store.header = () => ({ ...header(), ...restored });
      await start({ catchUp });
      await pass(1);
      expect([runs, await history()]).toEqual([[], ['unknown 00:05-00:10 x2']]);
    },
  );
});

describe('a job', () => {
  it('runs on one instance for a request', async () => {
    await Promise.all([start(), start()]);
    world.store.putKey(`${prefix}request`, jobRows.request.encode({ id: 'r', at: wall(), by: 'ann' }));
    await pass(5);
    expect(await history()).toEqual(['succeeded 00:01 request', 'succeeded 00:05']);
    expect([runs.length, (await stored()).entries[0]]).toMatchObject([2, { id: 'r', by: 'ann' }]);
  });

  it('runs for a request whose first claim has failed', async () => {
    await start({ schedule: { expression: '0 * * * *', timeZone: 'UTC' } });
    const respond = world.store.holdAnswer('txn', (request) => !isWrite(request));
    world.store.putKey(`${prefix}request`, jobRows.request.encode({ id: 'r', at: wall(), by: 'ann' }));
    await world.clock.settle();
    world.store.partition();
    await pass(1);
    respond();
    world.store.heal();
    await pass(1);
    expect(await history()).toEqual(['succeeded 00:01 request']);
  });

  it('runs for the newer of two requests, although the claim of the older one fails last', async () => {
    await start({ schedule: { expression: '0 * * * *', timeZone: 'UTC' } });
    const responses: (() => void)[] = [];
    for (const id of ['older', 'newer']) {
      responses.unshift(world.store.holdAnswer('txn', (request) => !isWrite(request)));
      world.store.putKey(`${prefix}request`, jobRows.request.encode({ id, at: wall(), by: 'ann' }));
      await world.clock.settle();
    }
    const { code, message } = protocolErrors.PermissionDenied;
    const txn = vi.spyOn(world.store, 'txn');
    txn.mockRejectedValue(toConclaveError(new TransportError(code, message, true)));
    for (const respond of responses) {
      respond();
      await world.clock.settle();
    }
    txn.mockRestore();
    await pass(1);
    expect((await stored()).entries).toMatchObject([{ id: 'newer', state: 'succeeded' }]);
  });

  it('runs for a request once a missing permission is granted', async () => {
    await start();
    const { code, message } = protocolErrors.PermissionDenied;
    world.store.cutStreams(toConclaveError(new TransportError(code, message, true)));
    await pass(1);
    world.store.putKey(`${prefix}request`, jobRows.request.encode({ id: 'r', at: wall(), by: 'ann' }));
    await pass(1);
    expect(await history()).toEqual(['succeeded 00:02 request']);
  });

  it('aborts its run at the close of the client, and records the result', async () => {
    work = ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve));
    const { client } = await start();
    await pass(5);
    await client.close();
    await pass(5);
    expect(await history()).toEqual(['succeeded 00:05']);
  });

  it.for([
    [{ schedule: { expression: '61 * * * *' } }, /the schedule of the job 'sync' is invalid/],
    [{ schedule: { expression: '* * * * *', timeZone: 'Mars/Olympus' } }, /time zone such as/],
    [{ schedule: { expression: '0 0 30 2 *' } }, /is invalid/],
    [{ schedule: '* * * * *' }, /must be an object/],
    [{ parser: 'cron' }, /CronTime of the package cron/],
    [{ catchUp: '10s' }, /not longer than the ttl/],
  ] as const)('rejects %j', async ([options, message]) => {
    await expect(start(options as never)).rejects.toThrow(message);
  });
});
