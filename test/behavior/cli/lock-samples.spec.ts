import { expect, it, vi } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { useFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const lockSamples = await useSamples('locks-cli');
const jobSamples = await useSamples('jobs-cli');
const fixture = useFixture();
const terminal = new SampleTerminal(fixture);

const instance = (instanceId: string) =>
  fixture.instance({ app: 'shop', env: 'dev', instanceId }, { scope: 'app' });

it('finds the holder of a lock, and releases it for the waiter', async () => {
  const holder = await instance('vm-14338').locks.mutex('prices').acquire();
  const mutex = instance('vm-14603').locks.mutex('prices');
  const waiting = mutex.acquire();
  await expect.poll(() => mutex.queue()).toHaveLength(2);
  const [, waiter] = await mutex.queue();
  const replacements = { ' 37 ': ` ${holder.token} `, ' 39 ': ` ${waiter.token} ` };

  await vi.waitFor(() => terminal.run(lockSamples.take('locks show'), { replacements }));
  await terminal.run(lockSamples.take('force-release'), { replacements });
  expect((await waiting).token).toBe(waiter.token);
});

it('shows a leader, and lets it step down', async () => {
  const leadership = await instance('a').elections.election('outbox').campaign();
  const replacements = { ' 95 ': ` ${leadership.term} ` };
  const printed = await terminal.run(lockSamples.take('step-down'), { replacements });
  expect(printed).toMatch(new RegExp(`^leader .* ${leadership.term} `, 'm'));
  await expect.poll(() => leadership.isHeld()).toBe(false);
});

it('runs a job, and shows that run', async () => {
  const send = vi.fn(() => Promise.resolve());
  instance('web-1').schedules.job('reports', send, {
    schedule: { expression: '0 3 * * *', timeZone: 'UTC' },
  });
  await vi.waitFor(() => fixture.run('jobs show reports'));
  await terminal.run(jobSamples.take('jobs run'));
  expect(send).toHaveBeenCalled();
});
