import { type Observable } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { configClass } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';
import { FakeCenter } from '../testing/fake-center.js';

const Billing = configClass({
  name: 'Billing',
  namespace: 'billing',
  validate: (values) =>
    Number(values['max']) > 10 ? { violations: ['max is too high'] } : { value: values },
});

function maxima(view$: Observable<DocumentView>): unknown[] {
  const seen: unknown[] = [];
  view$.subscribe({ next: (view) => seen.push(view.values.get('max')), complete: () => seen.push('end') });
  return seen;
}

async function release(center: FakeCenter, ...values: readonly number[]): Promise<void> {
  for (const max of values) {
    center.publish({ billing: { content: `max: ${max}` } });
    await center.clock.settle();
  }
}

describe('current$', () => {
  it('skips a release that a config class rejects, which document$ emits', async () => {
    const center = new FakeCenter();
    await release(center, 1);
    const { config } = center.client();
    await config.ref(Billing);
    const accepted = maxima(config.current$('billing'));
    const all = maxima(config.document$('billing'));
    await release(center, 99);
    const late = maxima(config.current$('billing'));
    await release(center, 2);
    expect({ accepted, late, all }).toEqual({ accepted: [1, 2], late: [1, 2], all: [1, 99, 2] });
  });

  it('skips a release that a validator rejects, and completes when the client closes', async () => {
    const center = new FakeCenter();
    const client = center.client();
    client.config.addValidator((views) => (views.get('billing')?.values.get('max') === 99 ? ['no'] : []));
    await release(center, 1);
    const accepted = maxima(client.config.current$('billing'));
    await center.clock.settle();
    await release(center, 99, 2);
    await client.close();
    expect(accepted).toEqual([1, 2, 'end']);
  });

  it('keeps the last good release in the cache when a later config class rejects the current one', async () => {
    const center = new FakeCenter();
    const start = async (isSubscribed: boolean): Promise<unknown> => {
      const client = center.client();
      if (isSubscribed) client.config.current$('billing').subscribe();
      await center.clock.advance(2_000);
      const { value } = await client.config.ref(Billing);
      await client.close();
      return value;
    };
    await release(center, 1);
    await start(false);
    await release(center, 99);
    expect([await start(true), await start(false)]).toEqual([{ max: 1 }, { max: 1 }]);
  });

  it.each([
    [1, [1, 2]],
    [99, [2]],
  ])('waits until a starting config class has validated the first release, %i', async (first, expected) => {
    const center = new FakeCenter();
    await release(center, first);
    const { config } = center.client();
    const accepted = maxima(config.current$('billing'));
    await Promise.allSettled([config.ref(Billing)]);
    await release(center, 2);
    expect(accepted).toEqual(expected);
  });
});
