import { type CenterError, type CreateRollout, type RolloutPlan } from '@conclave/center-api';
import { internal, RequestCounter, requestSourceOf } from '@conclave/client/internal';
import { requestOutcomes, type RequestPeriod } from '@conclave/config-model';
import { afterEach, describe, expect, it } from 'vitest';
import { Principal } from '../../platform/access/principal.js';
import { ann, billing, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';
import { ApprovalService } from '../approval/approval.service.js';
import { ProtectionService } from '../approval/protection.service.js';
import { EnvPolicyService } from '../verdict/env-policy.service.js';

interface Served {
  readonly name: string;
  readonly template: string;
  readonly isChanged: boolean;
}

const root = new Principal('root', Principal.anybody.grants, true);
const templates = ['/cart', '/items', '/search', '/user', '/pay'];
let world: RolloutWorld;
/** The status and the latency of a request, or undefined for none. */
let respond: (request: Served) => readonly [status: number, ms?: number] | undefined;
let routeOf: (template: string) => { method: string; template: string } | undefined;
/** The outgoing calls of one second: the config key of each, and whether it fails. */
let call: (request: Omit<Served, 'template'>) => readonly (readonly [string | undefined, boolean])[];
let silent: string | undefined;
/** Replaces an instance's application process, as `conclave run --restart` does. */
const restarts = new Map<string, () => void>();

afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

async function open(instances: number, responder: typeof respond, caller: typeof call = () => []) {
  [respond, call, silent] = [responder, caller, undefined];
  routeOf = (template) => ({ method: 'POST', template });
  world = await RolloutWorld.open(0);
  for (let at = 1; at <= instances; at++) await start(`pod-${at}`);
  await world.conclave.advance('22s');
}

/** It serves 20 requests a second. */
async function start(name: string, options: object = {}, perTick = 4) {
  const { clock } = world.conclave;
  let [counter, id] = [new RequestCounter(), 0];
  restarts.set(name, () => void ([counter, id] = [new RequestCounter(), id + 1]));
  const sample = (period: RequestPeriod) => {
    if (silent === name) throw new Error('no counts');
    return { counter: String(id), ...counter.sample(period, clock.monotonic()) };
  };
  const requests = { ...requestSourceOf(counter, clock, ''), sample };
  await world.startInstance(name, { ...options, [internal]: { requests } } as never);
  const instance = world.instances.get(name)!;
  const serve = () => {
    const [now, isChanged] = [clock.monotonic(), instance.versions[0] === 2];
    for (const template of Array.from({ length: perTick }, () => templates).flat()) {
      const [status, ms = 5] = respond({ name, template, isChanged }) ?? [];
      if (ms === Infinity) counter.count(routeOf(template), requestOutcomes.overdue, now);
      else if (status !== undefined) counter.responded(routeOf(template), status, now - ms, now);
    }
    for (const [key, hasFailed] of call({ name, isChanged })) counter.called(key, hasFailed, now);
    instance.clock.setTimer(1_000, serve);
  };
  if (perTick > 0) serve();
}

async function rollOut(plan: Partial<RolloutPlan> = {}, terms: Partial<CreateRollout> = {}) {
  await world.edit({ version: 2 }, [billing]);
  const request = {
    env: 'prod',
    documents: [billing],
    plan: { steps: ['1'], bakeMs: 30_000, ...plan },
    ...terms,
  };
  const rollout = await world.whileTimePasses(world.any.rollouts.start(ann, request));
  const after = async (time: `${number}s`, viewer = ann) => {
    await world.conclave.advance(time);
    return world.any.rollouts.get(viewer, rollout);
  };
  return { rollout, after };
}

const failsPay: typeof respond = ({ template, isChanged }) => [isChanged && template === '/pay' ? 500 : 200];
const denies: typeof respond = ({ isChanged }) => [isChanged ? 401 : 200];
const audited = async () =>
  (await world.store.kv.range('/conclave/audit', { prefix: true })).entries
    .map(({ text }) => text)
    .join('\n');

it.each([
  [1, 4, ['web-1']],
  [30, 4, ['web-2']],
  [1, 0, ['jobs-1']],
])(
  'selects a canary with work next to %i idle workers, at %i requests a route',
  async (workers, perTick, canaries) => {
    await open(0, () => [200]);
    for (let at = 1; at <= workers; at++) await start(`jobs-${at}`, {}, 0);
    for (const name of ['web-1', 'web-2']) await start(name, {}, perTick);
    await world.conclave.advance('2s');
    await (await rollOut()).after('1s');
    expect(world.running(2)).toEqual(canaries);
  },
);

describe('server errors', () => {
  it('abort a rollout, which names the route and keeps its charts', async () => {
    await open(3, failsPay);
    const { state, reason, requests } = await (await rollOut()).after('16s');
    expect({ state, ...reason }).toMatchObject({
      state: 'aborted',
      code: 'server-errors',
      instance: 'pod-1',
    });
    expect(reason?.detail).toMatch(/^POST \/pay: (\d+) of \1 failed on the canary, 0 of \d+ elsewhere$/);
    expect(world.running(2)).toEqual([]);
    const [{ canaries, others, points } = expect.unreachable()] = requests!.apps;
    expect([canaries.serverErrors / canaries.requests, others.serverErrors, others.p95Ms]).toEqual([
      0.2, 0, 30,
    ]);
    expect(points.length).toBeGreaterThan(2);
  });

  it.each(['pod-1', 'pod-2'])('abort on the replacement %s, by the past of the only canary', async (name) => {
    await open(1, failsPay);
    const { after } = await rollOut();
    await after('1s');
    await world.terminate('pod-1');
    await start(name);
    expect(await after('30s')).toMatchObject({ state: 'aborted', reason: { code: 'server-errors' } });
  });

  it('abort on a canary that restarts its application, but reports a startup value', async () => {
    let hasChange = false;
    await open(0, () => [hasChange ? 500 : 200]);
    await start('pod-1', { restartsApplication: true, restartOnly: ['version'] });
    await world.conclave.advance('22s');
    const { after } = await rollOut();
    hasChange = true;
    expect(await after('20s')).toMatchObject({ state: 'aborted', reason: { code: 'server-errors' } });
  });

  it('abort after a bake that is shorter than the ignored seconds', async () => {
    await open(3, failsPay);
    expect(await (await rollOut({ bakeMs: 2_000 })).after('20s')).toMatchObject({ state: 'aborted' });
  });

  it('abort although the only other instance is silent for a moment after the bake', async () => {
    await open(2, failsPay);
    const { after } = await rollOut({ steps: ['1', '100%'], bakeMs: 4_000 });
    await after('4s');
    silent = 'pod-2';
    await after('4s');
    silent = undefined;
    expect(await after('20s')).toMatchObject({ state: 'aborted', step: 0 });
  });

  it('abort when they begin just before the end of a long bake', async () => {
    let isLate = false;
    await open(3, (request) => (isLate ? failsPay(request) : [200]));
    const { after } = await rollOut({ bakeMs: 120_000 });
    await after('117s');
    isLate = true;
    expect(await after('30s')).toMatchObject({ state: 'aborted', reason: { code: 'server-errors' } });
  });

  it('abort a gray release that waits for its promotion, also under another driver', async () => {
    let isLate = false;
    await open(3, (request) => (isLate ? failsPay(request) : [200]));
    const { after } = await rollOut({ bakeMs: 5_000, manual: true });
    expect(await after('10s')).toMatchObject({ state: 'waiting' });
    for (const { clock } of world.centers) clock.suspend();
    await world.startCenter();
    isLate = true;
    expect(await after('50s')).toMatchObject({ state: 'aborted', reason: { code: 'server-errors' } });
  });

  it('stop nothing when the whole fleet has them, or for six seconds', async () => {
    let failing: (request: Served) => boolean = () => false;
    await open(3, (request) => [failing(request) ? 500 : 200]);
    const { after } = await rollOut({ bakeMs: 60_000 });
    await after('3s');
    failing = ({ isChanged }) => isChanged;
    await after('6s');
    failing = () => false;
    await after('10s');
    failing = () => true;
    expect(await after('45s')).toMatchObject({ state: 'promoted' });
  });

  it('stop nothing in the last step when the others had them too before they got the change', async () => {
    let isDown = false;
    await open(2, () => [isDown ? 500 : 200]);
    const { after } = await rollOut({ steps: ['1', '100%'], bakeMs: 20_000 });
    isDown = true;
    expect(await after('60s')).toMatchObject({ state: 'promoted' });
  });

  it('stop nothing on canaries that had them before the change restarted their applications', async () => {
    await open(4, ({ name, template }) => [name <= 'pod-2' && template === '/pay' ? 500 : 200]);
    for (const name of ['pod-5', 'pod-6', 'pod-7', 'pod-8']) await start(name);
    world.onReceive = ({ name }) => restarts.get(name)?.();
    const { state, requests } = await (await rollOut({ steps: ['1', '2'], bakeMs: 20_000 })).after('50s');
    expect([state, requests?.findings]).toEqual(['promoted', []]);
    expect(requests?.apps[0]?.canaries.serverErrors).toBeGreaterThan(100);
  });

  it('stop nothing when a quiet canary fails two of its few requests', async () => {
    // An instance without any earlier request would not be selected.
    const statuses = [200];
    await open(3, ({ name }) =>
      name !== 'pod-1' ? [200] : statuses.length > 0 ? [statuses.pop()!] : undefined,
    );
    const { after } = await rollOut();
    await after('20s');
    statuses.push(500, 500);
    expect(await after('13s')).toMatchObject({
      state: 'promoted',
      requests: { apps: [{ isExercised: false }] },
    });
  });

  it('abort without another instance of the same build, by the past alone', async () => {
    await open(1, failsPay);
    await start('pod-2', { build: '2' });
    const { state, requests } = await (await rollOut()).after('35s');
    expect(state).toBe('aborted');
    expect(requests?.findings).toMatchObject([
      { effect: 'stops', comparison: { route: 'POST /pay', past: { affected: 0 } } },
    ]);
  });

  it("show another team only that its app's canary is worse", async () => {
    await open(0, failsPay);
    await world.any.center.catalogue.createApp(ann, { name: 'pay' });
    for (const name of ['pay-1', 'pay-2']) await start(name, { app: 'pay' });
    await world.conclave.advance('5s');
    const seen = await (await rollOut()).after('20s', userWith('sue', 'config:releaser:prod/shop/*'));
    expect(seen.reason).toEqual({ code: 'server-errors' });
    expect(seen.requests).toEqual({ apps: [], findings: [{ signal: 'server-errors', effect: 'stops' }] });
  });
});

describe('outgoing calls', () => {
  const ok: typeof respond = () => [200];

  it('pause a rollout when they fail, although every request succeeds', async () => {
    await open(3, ok, ({ isChanged }) => [
      ['PAYMENT_URL', isChanged],
      [undefined, isChanged],
    ]);
    const { rollout, after } = await rollOut();
    const { state, reason } = await after('25s');
    expect({ state, ...reason }).toMatchObject({ state: 'paused', code: 'failed-calls' });
    expect(reason?.detail).toMatch(
      /^call PAYMENT_URL: (\d+) of \1 failed on the canary, 0 of \d+ elsewhere$/,
    );
    await world.any.rollouts.resume(ann, rollout);
    expect(await after('35s')).toMatchObject({ state: 'promoted' });
  });

  it.each([
    ['its own baseline', 'SMTP_HOST'],
    ['the baseline of all calls, if their key is new', undefined],
  ])('pause it on the only instance that makes them, by %s', async (_, earlierKey) => {
    await open(2, ok, ({ name, isChanged }) =>
      name === 'pod-2' ? [[isChanged ? 'SMTP_HOST' : earlierKey, isChanged]] : [],
    );
    const rollout = await (await rollOut({ steps: ['1', '100%'], bakeMs: 10_000 })).after('40s');
    expect(rollout).toMatchObject({ state: 'paused', step: 1, reason: { code: 'failed-calls' } });
  });

  it('only warn if no config key has their address', async () => {
    await open(3, ok, ({ isChanged }) => [
      ['PAYMENT_URL', false],
      [undefined, isChanged],
    ]);
    expect(await (await rollOut()).after('40s')).toMatchObject({
      state: 'promoted',
      requests: { findings: [{ effect: 'no-key', comparison: { route: 'call (other)' } }] },
    });
  });

  it('stop nothing if they fail as often elsewhere, or did so before', async () => {
    let isDown = false;
    await open(3, ok, ({ name }) => [
      ['PAYMENT_URL', isDown],
      ['CACHE_URL', name === 'pod-1'],
    ]);
    const { after } = await rollOut();
    isDown = true;
    expect(await after('40s')).toMatchObject({ state: 'promoted', requests: { findings: [] } });
  });
});

describe('a signal that can be intended', () => {
  it.each([
    ['client-errors', [401], /got a 4xx response/],
    ['unavailable', [503], /got a 503 response/],
    ['overdue', [200, Infinity], /were overdue/],
    ['slow', [200, 1_500], /took over 1000 ms/],
  ] as const)('pauses for %s, until a user accepts it', async (code, response, text) => {
    await open(3, ({ isChanged }) => (isChanged ? response : [200]));
    const { rollout, after } = await rollOut({ steps: ['1', '2'], bakeMs: 10_000 });
    const { state, reason } = await after('30s');
    expect({ state, ...reason }).toMatchObject({
      state: 'paused',
      code,
      detail: expect.stringMatching(text),
    });
    await world.any.rollouts.resume(ann, rollout);
    expect(await after('25s')).toMatchObject({
      state: 'promoted',
      requests: { findings: [{ effect: 'accepted' }] },
    });
  });

  it('pauses for a canary that is so slow that it finishes few requests before the end of the bake', async () => {
    let served = 0;
    await open(3, ({ isChanged }) => {
      served += 1;
      return isChanged ? (served % 7 === 0 ? [200, 2_000] : undefined) : [200, served % 11 < 4 ? 400 : 50];
    });
    const rollout = await (await rollOut({ bakeMs: 6_000 })).after('38s');
    expect(rollout).toMatchObject({ state: 'paused', reason: { code: 'slow' } });
  });

  it('does not take the instant rejections of an outage for the usual latency', async () => {
    await open(3, ({ isChanged }) => (isChanged ? [200, 400] : [429, 1]));
    expect(await (await rollOut()).after('35s')).toMatchObject({ state: 'promoted' });
  });

  it('pauses for rejected requests without a route, although more get a 404 everywhere', async () => {
    await open(3, ({ template, isChanged }) => [
      template === '/pay' ? (isChanged ? 413 : 200) : template === '/cart' ? 200 : 404,
    ]);
    routeOf = () => undefined;
    const { reason } = await (await rollOut()).after('25s');
    expect(reason?.detail).toMatch(/^all routes: \d+ of \d+ got a 4xx response other than 404 on the canary/);
  });

  it('pauses for a canary that loses its traffic, unless the others lose theirs too', async () => {
    await open(3, ({ isChanged }) => (isChanged ? undefined : [200]));
    const { reason } = await (await rollOut({ bakeMs: 10_000 })).after('30s');
    expect(reason).toMatchObject({ code: 'lost-traffic' });
    await world.close();
    await open(3, () => [200]);
    const { after } = await rollOut();
    respond = () => undefined;
    expect(await after('35s')).toMatchObject({ state: 'promoted' });
  });

  it.each([
    ['promoted', 'in addition to', undefined],
    ['paused', 'instead of', [200]],
  ] as const)('is %s for 404s %s successes', async (state, _, before) => {
    await open(0, ({ template, isChanged }) => (template.length > 5 ? (isChanged ? [404] : before) : [200]));
    routeOf = () => undefined;
    for (const name of ['pod-1', 'pod-2']) await start(name);
    await world.conclave.advance('60s');
    expect(await (await rollOut()).after('35s')).toMatchObject({ state });
  });

  it('pauses an only instance, by its own baseline', async () => {
    await open(1, denies);
    expect(await (await rollOut()).after('20s')).toMatchObject({
      state: 'paused',
      reason: { code: 'client-errors' },
    });
  });

  it('pauses for calls that stop while the requests continue', async () => {
    await open(
      2,
      () => [200],
      ({ isChanged }) => (isChanged ? [] : Array.from({ length: 3 }, () => ['PAYMENT_URL', false])),
    );
    const { state, reason } = await (await rollOut()).after('28s');
    expect([state, reason?.code]).toEqual(['paused', 'lost-traffic']);
    expect(reason?.detail).toMatch(
      /^call PAYMENT_URL: \d+ of \d+ expected calls were not made on the canary/,
    );
  });

  it('aborts at the deadline without a decision, also after a user had paused', async () => {
    await open(3, denies);
    const { rollout, after } = await rollOut({ deadlineMs: 20_000 });
    await world.any.rollouts.pause(ann, rollout);
    expect(await after('25s')).toMatchObject({ state: 'paused', reason: { code: 'client-errors' } });
    expect(await after('10s')).toMatchObject({ state: 'aborted', reason: { code: 'undecided' } });
  });

  it('only warns where the environment has opted out of pausing', async () => {
    await open(3, denies);
    const policies = world.any.center.app.get(EnvPolicyService);
    await world.any.center.catalogue.createEnv(ann, { name: 'test' });
    expect(await policies.read(ann, 'test')).toMatchObject({ pauseOnWorseRequests: true });
    await policies.change(ann, 'prod', { rollbackOnFailure: true });
    expect(await policies.read(ann, 'prod')).toEqual({ rollbackOnFailure: true, pauseOnWorseRequests: true });
    await policies.change(ann, 'prod', { pauseOnWorseRequests: false });
    expect(await audited()).toContain('env-pause-disabled');
    const rollout = await (await rollOut()).after('35s');
    expect(rollout).toMatchObject({ state: 'promoted', requests: { findings: [{ effect: 'no-pause' }] } });
  });
});

it('lets a rollout expect errors, with a reason that is audited and that an approval binds', async () => {
  await open(3, failsPay);
  const [bob, eve] = ['bob', 'eve'].map((name) => userWith(name, 'config:releaser:prod/shop/*'));
  await world.any.center.app.get(ProtectionService).set(root, 'prod', true);
  await world.edit({ version: 2 }, [billing]);
  const plan = { steps: ['1'], bakeMs: 20_000 };
  const begin = (expectErrors?: string) =>
    world.whileTimePasses(
      world.any.rollouts.start(bob!, { env: 'prod', documents: [billing], plan, expectErrors }),
    );
  const approve = async (expectErrors?: string) => {
    const { approval } = (await begin(expectErrors).catch((error: unknown) => error)) as CenterError;
    return world.any.center.app.get(ApprovalService).decide(eve!, { env: 'prod', id: approval! }, 'approved');
  };
  await approve();
  expect(await approve('payments are off')).toMatchObject({ expectErrors: 'payments are off' });
  await expect(begin('another reason')).rejects.toMatchObject({ reason: 'approval-required' });
  const rollout = await begin('payments are off');
  await world.conclave.advance('25s');
  expect(await world.any.rollouts.get(bob!, rollout)).toMatchObject({
    state: 'promoted',
    requests: { findings: [{ effect: 'expected' }] },
  });
  expect(await audited()).toMatch(/errors-expected.*payments are off|payments are off.*errors-expected/);
});

describe('the end of a bake', () => {
  it('is not delayed by a canary without requests, which is not exercised', async () => {
    await open(3, () => undefined);
    const rollout = await (await rollOut({ bakeMs: 5_000 })).after('8s');
    expect(rollout).toMatchObject({ state: 'promoted', requests: { apps: [{ isExercised: false }] } });
  });

  it('waits for counts from after it, and pauses at the deadline', async () => {
    await open(3, () => [200]);
    const { rollout, after } = await rollOut({ bakeMs: 10_000, deadlineMs: 20_000 });
    await after('9s');
    silent = 'pod-1';
    expect(await after('20s')).toMatchObject({ state: 'running', isConfirming: true });
    expect(await after('15s')).toMatchObject({
      state: 'paused',
      reason: { code: 'no-counts', instance: 'pod-1' },
    });
    await world.any.rollouts.resume(ann, rollout);
    expect(await after('5s')).toMatchObject({ state: 'promoted' });
  });
});

it('leaves no check in the store while an instance is silent, so a hotfix is not delayed', async () => {
  await open(3, () => [200]);
  silent = 'pod-3';
  const { after } = await rollOut();
  for (let count = 0; count < 5; count++) {
    await after('0.7s');
    expect(
      (await world.store.kv.range('/conclave/config/prod/shop/_center/checks/', { prefix: true })).entries,
    ).toEqual([]);
  }
});

// CONCLAVE_FLEETS=200,2000 compares larger fleets.
it('writes nothing for requests without a rollout, and as much with one in a small fleet as in a large one', async () => {
  const writes: number[] = [];
  for (const size of (process.env['CONCLAVE_FLEETS'] ?? '14,40').split(',').map(Number)) {
    if (writes.length > 0) await world.close();
    await open(0, () => [200]);
    for (let at = 0; at < size; at++) await start(`pod-${at}`, {}, 1);
    await world.conclave.advance('20s');
    const revision = async () => (await world.store.kv.range('/none')).revision;
    const idle = await revision();
    await world.conclave.advance('20s');
    expect(await revision()).toBe(idle);
    let count = 0;
    world.store.watch.events('/conclave/', { prefix: true }).subscribe(({ changes }) => {
      const texts = changes.flatMap((change) =>
        change.type === 'put' ? Buffer.from(change.value).toString() : [],
      );
      count += texts.filter((text) => text.includes('"requests":')).length;
    });
    const { after } = await rollOut({ steps: ['1', '50%'], bakeMs: 10_000 });
    expect(await after('30s')).toMatchObject({ state: 'promoted' });
    writes.push(count);
  }
  expect(writes[0]).toBeGreaterThan(0);
  expect(writes[1]).toBe(writes[0]);
}, 0);
