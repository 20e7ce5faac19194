import { type ConclaveClient } from '@conclave/client';
import { ConclaveModule } from '@conclave/client/nest';
import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
import { jobRows } from '@conclave/config-model';
import { ScheduleModule } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { targets } from '../../members/targets.js';
import { loadSample, PageFiles } from './page-files.js';
import { PageProgram } from './page-program.js';
import { shopScope, shopVariables } from './shop-url.js';
import { stubService } from './stub-service.js';
import { shareMembers } from './test-members.js';

const samples = await useSamples('jobs');
const sharedMember = shareMembers();

type Class = new () => object;

function load<T>(name: string, use: string): Promise<T> {
  const files = new PageFiles([samples.take(`// ${name}`)], `${name}-${use}`);
  onTestFinished(() => files.remove());
  files.place();
  return files.load<T>(name);
}

/** Requests a run of a job of the app `shop`, and waits until its record shows the success. */
async function expectRequestedRun({ kv }: ConclaveClient, name: string, expression: string): Promise<void> {
  const prefix = `/conclave/scopes/dev/shop/schedules/${name}/`;
  await kv.put(jobRows.request.key(prefix), jobRows.request.encode({ id: 'r', at: 0, by: 'ann' }));
  const record = async () => jobRows.record.decode((await kv.get(jobRows.record.key(prefix)))!.text);
  // The minute's own run can follow the requested one, and replace it as the last success.
  await expect.poll(record).toMatchObject({
    schedule: { expression },
    entries: expect.arrayContaining([expect.objectContaining({ by: 'ann', state: 'succeeded' })]) as unknown,
  });
}

it.each(targets)('shows a program that runs its job until Ctrl+C, on %s', async (kind) => {
  const fixture = await sharedMember(kind);
  const { code, output } = samples.take('// reports.mjs');
  const program = new PageProgram(code, fixture.address, '', shopVariables(fixture.address));
  await expectRequestedRun(fixture.client(), 'reports', '* * * * *');
  await program.printed(output!.replace(/\S+$/, new Date(0).toISOString()));
  program.child.kill('SIGINT');
  expect(await program.exitCode).toBe(0);
});

it.each(targets)('shows Nest jobs that keep a record and run for a request, on %s', async (kind) => {
  const fixture = await sharedMember(kind);
  const requests = stubService(() => Response.json({ remaining: 0 }));
  const { Carts } = await load<{ Carts: Class }>('carts.ts', kind);
  const { Purge, PurgeConfig } = await load<{ Purge: Class; PurgeConfig: Class }>('purge.ts', kind);
  const connection = ConclaveModule.forRoot({
    endpoints: [fixture.address],
    ...shopScope.config,
    scope: 'app',
  });
  const imports = [ScheduleModule.forRoot(), connection, ConclaveModule.forFeature([PurgeConfig])];
  const module = await Test.createTestingModule({ imports, providers: [Carts, Purge] }).compile();
  onTestFinished(() => module.close());
  await module.init();

  for (const name of ['expire-carts', 'purge']) await expectRequestedRun(fixture.client(), name, '0 3 * * *');
  expect(requests.map(({ url }) => url)).toEqual(
    expect.arrayContaining([
      'https://carts.example/expired?until=1970-01-01T00:00:00.000Z&limit=100',
      'https://files.example/trash',
    ]),
  );
});

it('shows a job that deletes until nothing remains', async () => {
  const { Carts } = await load<{ Carts: Class }>('carts.ts', 'memory');
  const remaining = [200, 100, 0];
  const requests = stubService(() => Response.json({ remaining: remaining.shift() ?? 0 }));
  const imports = [ScheduleModule.forRoot(), TestConclaveModule.with({})];
  const module = await Test.createTestingModule({ imports, providers: [Carts] }).compile();
  onTestFinished(() => module.close());
  await module.init();
  await module.get(TestConclave).fireCron('expire-carts');
  expect(requests.map(({ method }) => method)).toEqual(['DELETE', 'DELETE', 'DELETE']);
});

it('shows a plain job whose schedule comes from configuration', async () => {
  const fixture = await sharedMember('conclave');
  const purge = vi.fn(() => Promise.resolve());
  await loadSample(samples.take('client.config.ref').code, { client: fixture.client(shopScope), purge });
  await expectRequestedRun(fixture.client(), 'purge', '0 3 * * *');
  expect(purge).toHaveBeenCalled();
});
