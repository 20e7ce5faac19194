import { type ConclaveClient, type ConclaveError } from '@conclave/client';
import { CronTime } from 'cron';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ProductionFixture } from './production-fixture.js';

const quotaBytes = 32 << 20;
const floodApps = ['flood-a', 'flood-b', 'flood-c', 'flood-d', 'flood-e'];
const patience = { timeout: 120_000, interval: 100 };
let fixture: ProductionFixture;

beforeAll(async () => {
  fixture = await ProductionFixture.start({ centers: 1, flags: [`--quota-backend-bytes=${quotaBytes}`] });
});
afterAll(() => fixture.end());

/** One app that writes through one member, and continues after every error. */
class Flood {
  rejection: ConclaveError | undefined;
  isStopped = false;
  readonly running: Promise<unknown>;

  constructor(client: ConclaveClient, prefix: string, valueBytes: number) {
    const write = async (writer: number): Promise<void> => {
      for (let at = 0; !this.isStopped; at++)
        await client.kv
          .put(`${prefix}/${writer}/${at}`, 'x'.repeat(valueBytes))
          .catch((error: ConclaveError) => {
            if (error.message.includes('app storage limit')) this.rejection = error;
            return new Promise((resolve) => setTimeout(resolve, 200));
          });
    };
    this.running = Promise.all([0, 1, 2].map(write));
  }
}

async function startFloods(): Promise<Flood[]> {
  for (const name of floodApps) await fixture.root.createApp({ name });
  const deployments = await Promise.all(floodApps.map((app) => fixture.deploy('dev', app)));
  // A value of 2,100 bytes takes a whole page of the file.
  const sizes = [2_100, 2_100, 9_000, 30_000, 60_000];
  return deployments.flatMap((deployment, at) =>
    fixture.cluster.urls.map((url, member) => {
      const client = fixture.instance(deployment, { endpoints: [url], onWarning: () => undefined });
      return new Flood(client, `/conclave/scopes/dev/${deployment.app}/${member}`, sizes[at]!);
    }),
  );
}

it('serves another team while five apps flood all members and one restarts', async () => {
  const { pay, cluster } = fixture;
  const jobProblems: unknown[] = [];
  const client = fixture.instance(await fixture.deploy('dev', 'pay'), {
    onWarning: (warning) => void (warning.code === 'job-problem' && jobProblems.push(warning)),
  });
  let runs = 0;
  const job = client.schedules.job('settle', () => void runs++, {
    parser: CronTime,
    schedule: { expression: '*/3 * * * * *' },
  });
  const main = { env: 'dev', app: 'pay', namespace: 'main' };
  const work = async (): Promise<void> => {
    const before = runs;
    for (let at = 0; at < 5; at++)
      await client.locks.mutex('invoice').run(() => Promise.resolve(), { wait: '60s' });
    await pay.editor.editDraft(main, { set: { note: `after run ${before}` } });
    await pay.release('dev', 'main');
    await pay.releaser.rollback(main);
    await expect.poll(() => runs, patience).toBeGreaterThan(before);
  };
  await work();

  const floods = await startFloods();
  try {
    await work();
    // The member returns with an outdated size and without counts.
    await cluster.members[2]!.stop();
    await expect.poll(() => floods.some(({ rejection }) => rejection !== undefined), patience).toBe(true);
    for (const flood of floods) flood.rejection = undefined;
    await Promise.all([cluster.members[2]!.start(), work()]);
    await expect.poll(() => floods.every(({ rejection }) => rejection !== undefined), patience).toBe(true);
    await work();
  } finally {
    for (const flood of floods) flood.isStopped = true;
    await Promise.all([job.stop(), ...floods.map(({ running }) => running)]);
  }
  expect(jobProblems).toEqual([]);
  expect(floods[0]!.rejection).toMatchObject({ code: 'resource-exhausted', retryable: false });
  for (const { output } of cluster.members) expect(output).not.toContain('NOSPACE');
}, 300_000);

it('names the apps to root, and shows a team only its own', async () => {
  const { usage, problems } = await fixture.root.cluster();
  expect(problems.flatMap((each) => (each.kind === 'app-limited' ? each.app : [])).sort()).toEqual(floodApps);
  expect(usage!.apps.reduce((sum, { bytes }) => sum + bytes, 0)).toBeGreaterThan(0.5 * quotaBytes);
  expect(usage!.apps[0]!.connections).toBe(3);
  expect((await fixture.cli('root', 'config', 'usage')).stdout.toString()).toMatch(
    /flood-e +dev .* writes rejected/,
  );

  const own = await fixture.pay.viewer.cluster();
  expect(own.usage!.apps.map(({ app, watches }) => [app, watches > 0])).toEqual([
    ['pay', true],
    ['pay', true],
  ]);
  expect(JSON.stringify(own)).not.toContain('flood');
  const metrics = await fixture.fetch(`${fixture.url}/metrics`);
  expect(await metrics.text()).toMatch(/^(?!.*flood-).*etcd_server_quota_backend_bytes/s);
});
