import { expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { useFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const jobSamples = await useSamples('monitoring-jobs');
const spaceSamples = await useSamples('troubleshooting');
const fixture = useFixture();

it('lists, runs and removes a scheduled job', async () => {
  await fixture.run('config set shop/main greeting=hello --create --env prod');
  const worker = fixture.instance({ app: 'shop', env: 'prod' }, { scope: 'app' });
  const record = () => worker.kv.get('/conclave/scopes/prod/shop/schedules/invoices/record');
  let runs = 0;
  const schedule = { expression: '0 0 29 2 *', timeZone: 'UTC' };
  worker.schedules.job('invoices', () => void runs++, { schedule });
  await expect.poll(record).not.toBeNull();
  expect(await new SampleTerminal(fixture).run(jobSamples.takeAll())).toContain('removed the record');
  expect(runs).toBe(1);
});

it('frees space, with and without a part of the history', async () => {
  const terminal = new SampleTerminal(fixture);
  const { kv } = fixture.client();
  const { revision: first } = await kv.put('key', 'first');
  const { revision: second } = await kv.put('key', 'second');
  await kv.put('key', 'third');

  // The next text block on the page is a log message, not this sample's output.
  const steps = { ...spaceSamples.take('compact 4711'), output: undefined };
  await terminal.run(steps, { replacements: { 4711: `${second}` } });
  expect(await fixture.run(`get key --rev ${first}`, 1)).toContain('compacted');
  expect(await fixture.run(`get key --rev ${second}`)).toContain('second');

  await terminal.run(spaceSamples.take('alarm recover'));
  expect(await fixture.run(`get key --rev ${second}`, 1)).toContain('compacted');
});
