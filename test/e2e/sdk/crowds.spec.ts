import { type LeaderInfo, type Message } from '@conclave/client';
import { filter, firstValueFrom, ReplaySubject, toArray, take } from 'rxjs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Fixture } from '../../members/member-fixture.js';

/** What many of a kind cost a member. The member counts it itself, so that no test depends on a speed. */
let fixture: Fixture;
beforeAll(async () => (fixture = await Fixture.start('conclave')));
afterAll(() => fixture.end());

async function metric(name: string): Promise<number> {
  const text = await (await fetch(`${fixture.member.ownUrl}/metrics`)).text();
  const line = text.split('\n').find((candidate) => candidate.startsWith(`${name} `));
  return Number(line?.slice(name.length + 1));
}

it('observers of an election cost nothing when further candidates join', async () => {
  const client = fixture.client();
  const leader = await client.elections.election('e', { value: 'first' }).campaign();
  const leaders = Array.from({ length: 30 }, () => {
    const seen = new ReplaySubject<LeaderInfo | null>(1);
    client.elections.election('e').observe().subscribe(seen);
    return seen;
  });
  const see = (text: string): Promise<unknown> =>
    Promise.all(leaders.map((seen) => firstValueFrom(seen.pipe(filter((info) => info?.text === text)))));
  await see('first');
  const before = await metric('etcd_debugging_mvcc_events_total');
  const others = Array.from({ length: 30 }, () => fixture.client());
  const candidates = others.map((other, at) => other.elections.election('e', { value: `${at}` }).campaign());
  await expect.poll(() => client.elections.election('e').candidates()).toHaveLength(31);
  // One event for each observer and candidate would be 900.
  expect((await metric('etcd_debugging_mvcc_events_total')) - before).toBeLessThan(100);
  await leader.resign();
  await Promise.race(candidates);
  await see((await client.elections.election('e').leader())!.text);
  await Promise.all([client, ...others].map((each) => each.close()));
  await Promise.allSettled(candidates);
});

it('all who ask for the instances of a service share one watch', async () => {
  const client = fixture.client();
  await client.services.register('api', { address: '10.0.0.1:1' });
  const lists = Array.from({ length: 20 }, () =>
    firstValueFrom(client.services.instances$('api').pipe(filter((all) => all.length === 2))),
  );
  await client.services.register('api', { address: '10.0.0.2:1' });
  for (const list of await Promise.all(lists)) expect(list).toHaveLength(2);
  const subscriptions = Array.from({ length: 20 }, () => client.services.instances$('api').subscribe());
  await firstValueFrom(client.services.instances$('api'));
  // One for the list, and one of each registration for its own key.
  expect(await metric('etcd_debugging_mvcc_watcher_total')).toBeLessThanOrEqual(3);
  for (const subscription of subscriptions) subscription.unsubscribe();
  await client.close();
});

it('a late subscriber gets thousands of messages in order, each once', async () => {
  const client = fixture.client();
  const texts = Array.from({ length: 2_500 }, (_, at) => String(at));
  for (let at = 0; at < texts.length; at += 50) {
    // Publishers of different names lie in another order than their messages.
    for (const text of texts.slice(at, at + 50)) void client.topics.publish('news', text);
    await client.topics.publish('news', 'mark');
  }
  const all = await firstValueFrom(
    client.topics.subscribe('news', { after: 'beginning' }).pipe(take(texts.length + 50), toArray()),
  );
  const cursors = all.map(({ cursor }: Message) => cursor);
  expect(cursors).toEqual([...cursors].sort((a, b) => (a < b ? -1 : 1)));
  expect(new Set(cursors).size).toBe(all.length);
  expect(
    all
      .map(({ text }) => text)
      .filter((text) => text !== 'mark')
      .sort(),
  ).toEqual([...texts].sort());
  await client.close();
});
