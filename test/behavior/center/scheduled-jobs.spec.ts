import { centerPrefixes, decodeAudit } from '@conclave/config-model';
import { CronTime } from 'cron';
import { describe, expect, it } from 'vitest';
import { jobRecord } from '../../../apps/center/src/testing/job-records.js';
import { quickTargets } from '../../members/targets.js';
import { useFixture } from '../behavior-fixture.js';

const patiently = { timeout: 40_000, interval: 250 };
const schedules = '/conclave/scopes/dev/shop/schedules/';

describe.each(quickTargets)('scheduled jobs on %s', (kind) => {
  const fixture = useFixture({ kind, isLazy: kind === 'conclave' });

  async function jobs(words: string): Promise<string> {
    const { code, stdout, stderr } = await fixture.cli(`jobs ${words} --app shop`);
    return `${code} ${stdout.toString()}${stderr}`;
  }

  it('reports an overdue job without an instance or a request to the center', async () => {
    const { kv } = fixture.client();
    await kv.put(`${schedules}old\u001b[2J/record`, jobRecord(Date.now() - 7_200_000));
    const audit = async () =>
      (await kv.range(centerPrefixes.audit, { prefix: true })).entries.map(({ text }) => decodeAudit(text));
    await expect
      .poll(audit, patiently)
      .toMatchObject([{ action: 'job-unhealthy', app: 'shop', reason: 'overdue' }]);
    expect(await jobs('list --problems')).toMatch(
      /\nold\\u001b\[2J +app shop +0 \* \* \* \* \(Europe\/Berlin\) .* overdue\n/,
    );
    expect(await jobs('remove old\u001b[2J')).toMatch(/^0 removed the record of 'old\\u001b/);
  });

  it('runs a job of the SDK on request, and exits with its result', async () => {
    const worker = fixture.instance({ app: 'shop', env: 'dev', instanceId: 'pod-1' }, { scope: 'app' });
    let runs = 0;
    const work = () => ((runs += 1) === 1 ? Promise.reject(new RangeError('private')) : Promise.resolve());
    const schedule = { expression: '0 0 29 2 *', timeZone: 'UTC' };
    worker.schedules.job('invoices', work, { parser: CronTime, schedule });
    await expect.poll(() => worker.kv.get(`${schedules}invoices/record`), patiently).not.toBeNull();
    expect(await jobs('run invoices')).toMatch(/^1 'invoices' failed on pod-1 after \S+: RangeError;/);
    expect(await jobs('run invoices --json')).toMatch(/^0 \{[^]*"state": "succeeded"/);
    expect(await jobs('show invoices')).toMatch(/ succeeded .* requested by Ann\n.* failed .* RangeError; /);
    expect(runs).toBe(2);
  });
});
