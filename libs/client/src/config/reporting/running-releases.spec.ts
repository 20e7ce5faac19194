import { decodeInstance, instanceKey } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { expect, it } from 'vitest';
import { FakeCenter } from '../testing/fake-center.js';

async function reportedRelease(center: FakeCenter): Promise<bigint | undefined> {
  await center.clock.advance(3_000);
  const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });
  const entry = await center.world.client().kv.get(key);
  return decodeInstance(entry?.text ?? '').namespaces.get('shop/billing')?.release;
}

it('reports a release once the application has read it with current(), without a subscription', async () => {
  const center = new FakeCenter();
  center.publish({ billing: { content: 'max: 1' } });
  const { config } = center.client({ report: true });
  await firstValueFrom(config.current$('billing'));
  for (const release of [2n, 3n]) {
    center.publish({ billing: { content: `max: ${release}` } });
    expect(await reportedRelease(center)).toBe(release - 1n);
    expect(config.current('billing')?.release).toBe(String(release));
    expect(await reportedRelease(center)).toBe(release);
  }
});
