import {
  type AppRequests,
  type Evidence,
  type Progress,
  type Verdict,
  type WorkFinding,
} from '@conclave/center-api';
import { createInstance } from 'i18next';
import { expect, it } from 'vitest';
import { en } from '../../texts/en.js';
import { type Say } from '../../texts/texts.js';
import { type ReleaseFacts, releaseResult } from './release-result.js';

const texts = createInstance();
await texts.init({ lng: 'en', resources: { en: { translation: en } }, keySeparator: false });
const say: Say = (key, values = {}) => texts.t(key, values);

const name = { env: 'prod', app: 'shop', namespace: 'billing' };
const release = { app: 'shop', namespace: 'billing', release: '2' };
const applied: Progress = { ...release, applied: 3, pending: 0, rejected: 0, laggards: [] };
const rollback = { revision: '9', documents: [], movedOn: [], skipped: [] };
const checked: Evidence = { state: 'working', count: 3, instances: [], checks: { 'health-check': 1 } };

function workWith(affected: number, effect?: WorkFinding['effect']): Verdict['work'] {
  const none = { requests: 0, serverErrors: 0, otherFailures: 0 };
  const app: AppRequests = {
    ...{ app: 'shop', isExercised: true, canaries: none, others: none, points: [] },
    work: [{ kind: 'request', now: { affected, total: 412 }, before: { affected: 0, total: 910 } }],
  };
  return { apps: [app], findings: effect === undefined ? [] : [{ signal: 'server-errors', effect }] };
}

function verdictOf(fields: Partial<Verdict>, ...evidence: Evidence[]): Verdict {
  const documents = [{ ...release, evidence }];
  return {
    env: 'prod',
    state: 'working',
    policy: { rollBack: 'never' },
    documents,
    observedMs: 0,
    ...fields,
  };
}

function textOf(verdict: Verdict | undefined, progress: Partial<Progress> = {}, canUndo = true): string {
  return joined({ name, verdict, current: { progress: { ...applied, ...progress }, canUndo } });
}

function joined(facts: ReleaseFacts): string {
  const { tone, sentence, notes, nextStep } = releaseResult(facts, say);
  return [tone, sentence, ...notes, nextStep].filter(Boolean).join(' | ');
}

it('names the signal of a failure that may be intended, until it is cleared', () => {
  const comparison = {
    app: 'shop',
    instance: 'a',
    route: 'call PAY_URL',
    canary: { affected: 40, total: 40 },
  };
  const findings = [{ signal: 'lost-traffic', effect: 'fails', comparison }] as const;
  const failed = verdictOf({ state: 'failed', mayBeIntended: true, work: { apps: [], findings } });
  expect(textOf(failed)).toMatch(
    /^bad \| Failed: call PAY_URL: 40 of 40 expected calls were not made.*never rolled back.*Roll it back now.*--expect-errors/,
  );
  expect(textOf({ ...failed, cleared: 'payments are off' })).toBe(
    'warn | Failed, and cleared as expected: payments are off',
  );
});

it('does not say that nothing has failed when only unsupported instances run', () => {
  const documents = [{ ...release, evidence: [], unsupported: 2 }];
  expect(textOf(verdictOf({ state: 'untested', documents }))).toMatch(
    /^warn \| Untested: only unsupported instances run/,
  );
});

it('states the evidence of a release that has passed, and of one that still bakes', () => {
  const evidence = '412 requests, 0 failed (0 of 910 before); 1 health check';
  expect(textOf(verdictOf({ work: workWith(0) }, checked))).toBe(
    `No errors seen: ${evidence} | Wrong results that cause no error are not detected, so check what you have changed.`,
  );
  const bake = { ms: 60_000, bakedMs: 23_400 };
  expect(textOf(verdictOf({ state: 'pending', bake, work: workWith(0) }, checked))).toBe(
    `Baking, 23 of 60 s: ${evidence}`,
  );
});

it('never calls a release working whose work has warnings, or that nothing has exercised', () => {
  expect(textOf(verdictOf({ state: 'untested', work: workWith(40, 'expected') }))).toMatch(
    /^warn \| Applied with warnings: 412 requests, 40 failed.*Roll back unless/,
  );
  const restartNeeded = { instances: 3, paths: ['pool.max'] };
  expect(textOf(verdictOf({ state: 'untested' }), { restartNeeded })).toMatch(
    /^warn \| Untested.*Restart 3 instances to apply pool\.max/,
  );
});

it('says whether a rollback has ended the failures, and where to look if it has not', () => {
  const failed = { state: 'failed', work: workWith(400, 'fails'), rollback } as const;
  expect(joined({ name, verdict: verdictOf({ ...failed, recovery: 'ended' }) })).toMatch(
    /rolled back automatically: 412 requests, 400 failed.*failures ended.*Correct the values/,
  );
  expect(joined({ name, verdict: verdictOf({ ...failed, recovery: 'continues' }) })).toMatch(
    /probably not their cause.*dependencies/,
  );
});

it('advises a rollback only while the release is current, and an undo would help', () => {
  const verdict = verdictOf({ state: 'failed' });
  const advice = 'Roll it back now';
  expect(textOf(verdict)).toContain(advice);
  expect(joined({ name, verdict })).not.toContain(advice);
  expect(textOf(verdict, {}, false)).not.toContain(advice);
  expect(textOf({ ...verdict, notRolledBack: 'previous-failed' })).not.toContain(advice);
});

it.each<[string, Partial<Progress>]>([
  ['Failing: 2 starts with this release have failed', { failedStarts: 2 }],
  ['Failed after its verdict', { hasObservedFailure: true }],
  ['Failing: 1 instance fails', { rejected: 1 }],
])('replaces a verdict that has passed with "%s"', (sentence, progress) => {
  expect(textOf(verdictOf({}, checked), progress)).toContain(`bad | ${sentence}`);
});

it('does not blame a release for the instances that its verdict has ignored', () => {
  const ignored: Evidence = { state: 'ignored', count: 1, instances: [] };
  expect(textOf(verdictOf({}, checked, ignored), { rejected: 1 })).toMatch(/^No errors seen/);
});

it('does not claim that no errors were seen if as many requests failed before', () => {
  const work = { ...workWith(4)!, findings: [] };
  expect(textOf(verdictOf({ work }, checked))).toMatch(/^No new errors seen: 412 requests, 4 failed/);
});

it('shows that a user has rolled back a release that had passed', () => {
  const verdict = verdictOf({ afterVerdict: 'rolled-back' }, checked);
  expect(joined({ name, verdict })).toBe('warn | Rolled back after its verdict');
});

it('shows that a release which has failed after its verdict has been rolled back', () => {
  const verdict = verdictOf(
    { afterVerdict: 'rolled-back', laterFailure: { at: 1, evidence: [], findings: [] } },
    checked,
  );
  expect(joined({ name, verdict })).toMatch(
    /^bad \| Failed after its verdict.* \| It has been rolled back since\.$/,
  );
});
