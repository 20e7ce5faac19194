import { type RecordedRun, type ScheduledJobDetail } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { type ConfigSession } from '../config/base/session.js';
import { runJob } from './job-commands.js';

type Response = Partial<ScheduledJobDetail> | Error;

const request = { id: 'mine', at: 0, by: 'ann' };
const pending = { request };
const entry = (state: RecordedRun['state']): RecordedRun => ({ state, at: 0, id: 'mine', instance: 'pod-1' });
const having = (state: RecordedRun['state']): Response => ({ runs: [entry(state)] });
const another: Response = { runs: [{ state: 'succeeded', at: 0, id: 'other' }] };

/** The center sends these responses in turn, and then repeats the last one. */
async function outcomeOf(responses: readonly Response[]): Promise<string> {
  let [now, polls, printed] = [0, 0, ''];
  const job = () => {
    const response = responses[Math.min(polls++, responses.length - 1)];
    return response instanceof Error ? Promise.reject(response) : Promise.resolve({ runs: [], ...response });
  };
  const session = {
    env: 'prod',
    center: { scheduledJobs: { run: () => Promise.resolve(request), job } },
    terminal: { tell: () => undefined, now: () => now, wait: (ms: number) => Promise.resolve((now += ms)) },
    show: (_: unknown, lines: () => string[]) => (printed = lines().join()),
  } as unknown as ConfigSession;
  return `${await runJob(session, 'invoices', { app: 'shop', timeout: '5s' })} ${printed}`;
}

it.each<[string, readonly Response[], RegExp]>([
  ['a success', [pending, having('running'), having('succeeded')], /^0 .* succeeded on pod-1/],
  ['a success that later runs displace', [{ lastSuccess: entry('succeeded') }], /^0 /],
  ['a success after a failed read', [new Error('unreachable'), having('succeeded')], /^0 /],
  ['a failure', [having('failed')], /^1 .* failed on pod-1/],
  ['a lost run', [having('running'), having('lost')], /^1 .* was lost/],
  ['a skipped run', [having('skipped')], /^1 .* was skipped/],
  ['an expired request', [pending, another], /^1 .* did not run/],
  ['a run whose entry is gone', [having('running'), another], /^1 .* no recorded result/],
  ['a request that vanished during an outage', [new Error('unreachable'), {}], /^1 .* no recorded result/],
  ['a run that outlasts the timeout', [having('running')], /^4 .* still running/],
  ['a request that outlasts the timeout', [pending], /^4 .* may still start/],
])('reports %s', async (_, responses, expected) => {
  expect(await outcomeOf(responses)).toMatch(expected);
});
