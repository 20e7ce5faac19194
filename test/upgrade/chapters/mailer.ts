// The job records and release outcomes of the production upgrade test.
import { type Progress, requestedRun } from '@conclave/center-api';
import type * as Sdk from '@conclave/client';
import { CronTime } from 'cron';
import { expect, vi } from 'vitest';
import { type ProductionFixture } from '../../production/production-fixture.js';

export const mailDocument = { env: 'dev', app: 'mail', namespace: 'main' } as const;
export const digestJob = '/conclave/scopes/dev/mail/schedules/digest';

const patience = { timeout: 90_000, interval: 250 };

/** Starts an instance of `mail`. Its change handler fails for a pool above 10, and the first run of its job fails. */
export async function startMailer(sdk: typeof Sdk, client: Sdk.ConclaveClient): Promise<void> {
  const config = await client.config.ref(
    sdk.configClass<{ pool: number }>({
      name: 'Mailer',
      namespace: 'main',
      validate: ({ pool }) => ({ value: { pool: Number(pool) } }),
    }),
  );
  const failIf = (fails: boolean): Promise<void> =>
    fails ? Promise.reject(new RangeError()) : Promise.resolve();
  client.config.onChange(config, () => failIf(config.value.pool > 10), { name: 'resize' });
  let runs = 0;
  const schedule = { expression: '0 0 29 2 *', timeZone: 'UTC' };
  client.schedules.job('digest', () => failIf(++runs === 1), { parser: CronTime, schedule });
}

export async function releasePool({ root }: ProductionFixture, pool: number): Promise<void> {
  const { env, ...document } = mailDocument;
  await root.editDraft(mailDocument, { set: { pool } });
  await root.release({ env, documents: [document] });
}

export async function expectProgress(
  { root }: ProductionFixture,
  expected: Partial<Progress>,
): Promise<void> {
  await vi.waitFor(async () => expect(await root.progress(mailDocument)).toMatchObject(expected), patience);
}

/** Requests a run of the job, and waits until it has this state. */
export async function runDigest({ root }: ProductionFixture, state: 'failed' | 'succeeded'): Promise<void> {
  await vi.waitFor(() => root.scheduledJobs.job(digestJob), patience);
  const { id } = await root.scheduledJobs.run(digestJob);
  await vi.waitFor(async () => {
    expect(requestedRun(await root.scheduledJobs.job(digestJob), id)).toMatchObject({ state });
  }, patience);
}
