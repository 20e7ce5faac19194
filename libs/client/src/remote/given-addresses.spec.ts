import { BehaviorSubject, defer, type Observable, of, Subject, throwError } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { type ConnectionWarning } from '../base/host.js';
import { configClass } from '../config/model/config-class.js';
import { FakeCenter } from '../config/testing/fake-center.js';
import { outcomeOf } from '../testing/outcome.js';
import { VirtualClock } from '../testing/virtual-clock.js';
import { retriedList } from './connection/retried-list.js';
import { recordAddresses } from './given-addresses.js';

type List = readonly string[];

const Mail = configClass({ name: 'Mail', namespace: 'mail', validate: (value) => ({ value }) });

describe('endpoints that are an Observable', () => {
  function start(center: FakeCenter, lists$: Observable<List>) {
    const { endpoints, addresses } = recordAddresses(lists$);
    (endpoints as Observable<List>).subscribe();
    center.world.endpoints = addresses;
    const client = center.client();
    return { client, outcome: outcomeOf(client.config.ref(Mail)) };
  }

  it.each<[string, List | undefined, string | undefined]>([
    ['accept it for an address from the start', ['ONE:2379'], 'smtp'],
    ['accept it for a later address', ['http://two:2379', 'three:2379'], 'smtp'],
    ['accept it while they have emitted nothing', undefined, 'smtp'],
    ['ignore it for other addresses', ['three:2379'], undefined],
  ])('are recorded in the cache, and %s', async (_, list, host) => {
    const center = new FakeCenter();
    center.publish({ mail: { content: 'host: smtp' } });
    const earlier = new BehaviorSubject<List>(['one:2379']);
    const { client } = start(center, earlier);
    await center.clock.advance(5_000);
    earlier.next(['two:2379']);
    await client.close();

    center.store.partition();
    const lists = new Subject<List>();
    const { outcome } = start(center, lists);
    await center.clock.advance(1_000);
    if (list !== undefined) lists.next(list);
    await center.clock.advance(10_000);
    expect(outcome.value?.value).toEqual(host && { host });
    if (host === undefined) expect(outcome.error?.message).toContain('was saved for the endpoints');
  });

  it('are subscribed again after an error, with one warning', async () => {
    const clock = new VirtualClock();
    const warnings: ConnectionWarning[] = [];
    const lists: List[] = [];
    let lookups = 0;
    const lookup$ = defer(() =>
      ++lookups < 3 ? throwError(() => new Error('timed out')) : of(['one:2379']),
    );
    const retried$ = retriedList(lookup$, clock, (warning) => warnings.push(warning)) as Observable<List>;
    retried$.subscribe((list) => lists.push(list));
    await clock.advance(10_000);
    expect([lists, warnings.map(({ code }) => code)]).toEqual([[['one:2379']], ['endpoints-failed']]);
  });
});
