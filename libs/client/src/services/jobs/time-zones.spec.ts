import { CronTime } from 'cron';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { type CronSchedule } from './schedule-source.js';

afterEach(() => void vi.unstubAllEnvs());

async function startIn(machineZone: string, schedule: CronSchedule): Promise<void> {
  vi.stubEnv('TZ', machineZone);
  const { schedules } = new FakeWorld().client();
  await schedules.job('invoices', () => undefined, { parser: CronTime, schedule }).stop();
}

describe('a job without a time zone', () => {
  it.for([
    '30 3 * * *',
    '0 30 3 * * *',
    '0 */2 * * *',
    '0 0-22 * * *',
    '0 * 1 * *',
    '0 * * 1 *',
    '* * * * MON',
    '@daily',
  ])("is rejected for %s, with the machine's zone as the remedy", async (expression) => {
    await expect(startIn('Asia/Shanghai', { expression })).rejects.toThrow(
      /the job 'invoices' needs a time zone.*set timeZone: 'Asia\/Shanghai'/,
    );
  });

  it.for(['* * * * *', '*/30 15 * * * *', '0 0-23/1 * * *', '0 */1 * * 0-6', '@hourly'])(
    'is accepted for %s',
    async (expression) => {
      await expect(startIn('Asia/Shanghai', { expression })).resolves.toBeUndefined();
    },
  );

  it.for(['UTC', 'Etc/UTC', 'GMT'])('is accepted on a machine in %s', async (zone) => {
    await expect(startIn(zone, { expression: '30 3 * * *' })).resolves.toBeUndefined();
  });

  it('is rejected in a zone that equals UTC only in winter, unless the job names a zone', async () => {
    const expression = '30 3 * * *';
    await expect(startIn('Europe/London', { expression })).rejects.toThrow('needs a time zone');
    await expect(startIn('Europe/London', { expression, timeZone: 'UTC' })).resolves.toBeUndefined();
  });
});
