import { type FrozenDraft, type Rollout } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { controlRollout, rolloutStatus } from './rollout-commands.js';
import { type ConfigSession } from '../base/session.js';

const returning: FrozenDraft = { format: 'yaml', content: 'max: 5\nmode: fast\n' };
const stuck: FrozenDraft = { ...returning, problem: 'the draft is invalid; correct it' };

function aborted(frozen?: FrozenDraft): Rollout {
  return {
    ...{ id: 'r1', env: 'prod', state: 'aborted', comment: '', startedAt: 0, endedAt: 1 },
    ...{ step: 0, bakedMs: 0, selected: 0, healthy: 0, canaries: [] },
    by: { kind: 'person', name: 'Ann', verified: false },
    plan: { steps: ['1'], bakeMs: 0, deadlineMs: 0, labels: {}, manual: false },
    documents: [{ app: 'shop', namespace: 'billing', release: '2', paths: [], ...(frozen && { frozen }) }],
  };
}

/** The last response is repeated. Time passes only while the command waits. */
async function run(command: (session: ConfigSession) => Promise<unknown>, ...responses: Rollout[]) {
  let now = 0;
  let text = '';
  const progress: string[] = [];
  const get = () => Promise.resolve(responses.length > 1 ? responses.shift() : responses[0]);
  const code = await command({
    env: 'prod',
    center: { rollouts: { get, abort: get } },
    terminal: {
      now: () => now,
      wait: (ms: number) => Promise.resolve((now += ms)),
      tell: (line: string) => progress.push(line),
    },
    show: (_: unknown, lines: () => string[]) => (text = lines().join('\n')),
  } as unknown as ConfigSession);
  return { code, text, now, progress };
}

const follow = (session: ConfigSession) => rolloutStatus(session, 'r1', { wait: true });

it('prints a line for each step, and otherwise one every five minutes', async () => {
  const plan = { ...aborted().plan, steps: ['1', '2'], bakeMs: 360_000 };
  const running: Rollout = { ...aborted(), state: 'running', plan, selected: 1, healthy: 1 };
  const baking = Array.from({ length: 720 }, (_, poll) => ({ ...running, bakedMs: 500 * poll }));
  const { progress } = await run(follow, ...baking, { ...running, step: 1 }, aborted());
  expect(progress).toEqual([
    'step 1 of 2 (1): 1 of 1 instance healthy, baked 0s of 6m',
    'step 1 of 2 (1): 1 of 1 instance healthy, baked 5m of 6m',
    'step 2 of 2 (2): 1 of 1 instance healthy, baked 0s of 6m',
  ]);
});

it('prints a line when the first canary has become healthy', async () => {
  const starting: Rollout = { ...aborted(), state: 'running', selected: 1 };
  const { progress } = await run(follow, starting, starting, { ...starting, healthy: 1 }, aborted());
  expect(progress.map((line) => /\d of 1 instance healthy/.exec(line)?.[0])).toEqual([
    '0 of 1 instance healthy',
    '1 of 1 instance healthy',
  ]);
});

it('counts the instances that a step is about to add, and prints a line when it grows further', async () => {
  const plan = { ...aborted().plan, steps: ['100%'] };
  const begun: Rollout = { ...aborted(), state: 'running', plan, selected: 1, healthy: 1, joining: 2 };
  const later = [3, 4, 3, 4].map((selected) => ({ ...begun, selected, joining: undefined }));
  const { progress } = await run(follow, begun, ...later, aborted());
  expect(progress).toEqual([
    'step 1 of 1 (100%): 1 of 3 instances healthy, baked 0s of 0s',
    'step 1 of 1 (100%): 1 of 4 instances healthy, baked 0s of 0s',
  ]);
});

it('waits until the changes of an aborted rollout are in the draft', async () => {
  const { code, text, now } = await run(follow, aborted(returning), aborted(returning), aborted());
  expect([code, now]).toEqual([5, 1_000]);
  expect(text).toContain('in the draft again');
});

it('names the instances that still run an aborted change, unless they return within moments', async () => {
  const instances = [{ app: 'shop', instance: 'pod-1' }];
  const restarting: Rollout = { ...aborted(), remaining: { count: 2, instances } };
  const { code, text, now } = await run(follow, restarting);
  expect([code, now]).toEqual([5, 10_000]);
  expect(text).toContain('the aborted change still runs on 2 instances (shop/pod-1 and 1 more)');
  expect((await run(follow, restarting, aborted())).text).not.toContain('still runs');
});

it.each([
  ['have a problem', stuck, 500, 'cannot return'],
  ['take too long', returning, 10_000, 'have not returned'],
])('stops waiting when the changes %s', async (_, frozen, time, state) => {
  const { code, text, now } = await run(follow, aborted(returning), aborted(frozen));
  expect([code, now]).toEqual([5, time]);
  expect(text).toContain(state);
  expect(text).not.toContain('in the draft again');
});

it.each([
  ['status', (session: ConfigSession) => rolloutStatus(session, 'r1', {})],
  ['abort', (session: ConfigSession) => controlRollout('abort')(session, 'r1')],
])('%s prints the problem and the frozen content', async (_, command) => {
  const { text } = await run(command, aborted(stuck));
  expect(text).toMatch(/the draft is invalid; correct it\n.*\n {4}max: 5\n {4}mode: fast\n/);
  expect(text).not.toContain('in the draft again');
});

it.each([
  [['max'], /the draft no longer has these changes: [^\n]*$/],
  [['max', 'mode'], /in the draft again, except: max \(shop\/billing\)\nreleases leave them out/],
])('says which of the changes %j the draft has lost', async (paths, expected) => {
  const documents = [{ ...aborted().documents[0]!, paths, notInDraft: ['max'] }];
  const { text } = await run(follow, { ...aborted(), documents });
  expect(text).toMatch(expected);
});

it('prints what requests have shown, once, and how to decide a pause', async () => {
  const summary = { requests: 42, serverErrors: 0, otherFailures: 41 };
  const [canary, others] = [41, 0].map((affected) => ({ affected, total: 42 }));
  const comparison = { app: 'shop', instance: 'pod-1', route: 'POST /pay', canary: canary!, others };
  const detail = 'POST /pay: 41 of 42 got a 4xx response on the canary, 0 of 42 elsewhere';
  const idle = { requests: 0, serverErrors: 0, otherFailures: 0 };
  const { text } = await run((session) => rolloutStatus(session, 'r1', {}), {
    ...aborted(),
    state: 'paused',
    plan: { ...aborted().plan, deadlineMs: 300_000 },
    reason: { code: 'client-errors', instance: 'pod-1', detail },
    requests: {
      apps: [
        { app: 'shop', isExercised: true, canaries: summary, others: { ...idle, requests: 42 }, points: [] },
        { app: 'mail', isExercised: false, canaries: idle, others: idle, points: [] },
      ],
      findings: [
        { signal: 'client-errors', effect: 'stops', comparison },
        { signal: 'slow', effect: 'accepted' },
      ],
    },
  });
  expect(text.split('\n').slice(2)).toEqual([
    `paused at step 1 of 1 (1): pod-1 rejects more requests with the change: ${detail}`,
    'requests of shop: 42 on the canaries (0 server errors, 41 with 4xx, 503 or no response), 42 elsewhere (0 server errors)',
    'requests of mail: not exercised; the canaries served 0 requests',
    'warning: the work of another app is worse on the canary (slow); accepted by resuming',
    'if this is intended: conclave config rollout resume r1 --env prod',
    'otherwise: conclave config rollout abort r1 --env prod; without a decision, it aborts after 5m',
  ]);
});
