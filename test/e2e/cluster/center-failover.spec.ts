import { CenterClient } from '@conclave/center-api';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runCli } from '../../behavior/run-cli.js';
import { type MemberProcess } from '../../members/member-process.js';
import { Retries } from '../center/retries.js';
import { ClusterFixture } from './cluster-fixture.js';

async function config({ url }: MemberProcess, ...words: string[]): Promise<void> {
  const environment = { CONCLAVE_CENTER_URL: url };
  const { code, stderr } = await runCli(['config', ...words, '--env=prod'], { environment });
  expect(code, stderr).toBe(0);
}

it('rolls back after a failover, and the killed leader catches up', async () => {
  const fixture = await ClusterFixture.start(3);
  onTestFinished(() => fixture.end());
  const leader = await vi.waitFor(() => fixture.leader());
  const survivors = fixture.members.filter((member) => member !== leader);
  await survivors[0].waitForCenter();
  for (const max of [3, 5]) {
    await config(survivors[0], 'set', 'shop/billing', `retry.max=${max}`, '--create');
    await config(survivors[0], 'release', 'shop/billing');
  }
  const service = fixture.client(fixture.members, {
    requestTimeout: '30s',
    config: { app: 'shop', env: 'prod', cache: false, environment: {} },
  });
  const retries = await service.config.ref(Retries);
  expect(retries.value.max).toBe(5);

  await leader.stop('SIGKILL');
  await vi.waitFor(() => fixture.leader(survivors));
  await config(survivors[0], 'rollback', 'shop/billing');
  await expect.poll(() => retries.value.max).toBe(3);
  await leader.startWithCenter();
  const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
  const [latest] = await new CenterClient({ url: leader.url }).releases(billing);
  expect(latest).toMatchObject({ release: '3', restores: '1' });
});
