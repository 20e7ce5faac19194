import { AsyncLocalStorage } from 'node:async_hooks';
import { type ConclaveClient, configClass, currentLock } from '@conclave/client';
import { CronTime } from 'cron';
import { type Observable } from 'rxjs';
import { expect, it, vi } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const fixture = useFixture();
const Settings = configClass({ name: 'Settings', namespace: 'main', validate: (value) => ({ value }) });
const release = (size: number) =>
  fixture.publish({ env: 'dev', app: 'shop', namespace: 'main' }, `size=${size}`);

/** Registers every kind of callback. `on(kind, calls)` returns one that must be called that often. */
async function listen(
  client: ConclaveClient,
  name: string,
  on: (kind: string, calls?: number) => () => undefined,
) {
  const { config, watch, locks } = client;
  const observe = (sources: Record<string, Observable<unknown>>, calls: number) => {
    for (const [kind, source$] of Object.entries(sources))
      source$.subscribe({ next: on(kind, calls), error: () => undefined });
  };
  observe(
    {
      connection: client.connection$,
      events: watch.events('key', { initial: true }),
      state: watch.state('key'),
      value: config.value$('key', { default: '' }),
      document: config.document$('main'),
      status: config.status$,
      instances: client.services.instances$('api'),
      leader: client.elections.election('outbox').observe(),
      queue: locks.mutex('busy').queue$(),
    },
    2,
  );
  const [ref, lock] = await Promise.all([config.ref(Settings), locks.mutex(name).acquire({})]);
  observe({ changes: ref.changes$, topic: client.topics.subscribe('news', { after: 'beginning' }) }, 1);
  observe({ validity: lock.validity$ }, 2);
  lock.signal.addEventListener('abort', on('abort'));
  config.onChange(ref, on('handler'));
  config.onChange(ref, on('debounced handler'), { debounce: 1 });
  config.addHealthCheck(on('health check'));
  const validated = on('validator');
  config.addValidator(() => validated() ?? []);
  await config.resource(ref, { name, create: on('create', 2), dispose: on('dispose') });
  client.schedules.job(name, on('job'), { parser: CronTime, schedule: { expression: '* * * * * *' } });
  void locks.mutex('busy').run(async () => on('locked')(), { onQueued: on('queued') });
  return lock;
}

it("runs each callback in its own request's context or in none", async () => {
  await release(1);
  const [client, other] = [fixture.instance({ app: 'shop' }, { scope: 'global' }), fixture.client()];
  const busy = await other.locks.mutex('busy').acquire();
  const request = new AsyncLocalStorage<string>();
  const [due, leaks] = [new Map<string, number>(), new Set<string>()];
  const recorder =
    (name: string) =>
    (kind: string, calls = 1) => {
      const title = `${kind} of ${name}`;
      due.set(title, calls);
      return (): undefined => {
        due.set(title, due.get(title)! - 1);
        if ((request.getStore() ?? name) !== name) leaks.add(`${title} in ${request.getStore()}`);
      };
    };
  const [lock] = await Promise.all(
    ['first', 'second', 'third'].map((name) => request.run(name, () => listen(client, name, recorder(name)))),
  );
  await request.run('writer', async () => {
    await release(2);
    await client.kv.put('key', 'value');
    await client.topics.publish('news', 'hello');
    await client.services.register('api', { address: 'http://api' });
    await client.elections.election('outbox').campaign();
    await busy.release();
    await client.locks.mutex('busy').run(() => Promise.resolve());
    await client.leases.revoke(lock!.leaseId);
  });
  await vi.waitFor(() => expect([...due].filter(([, calls]) => calls > 0)).toEqual([]), 20_000);
  expect([...leaks]).toEqual([]);
});

it('gives a subscriber its context, but not the lock under which it has subscribed', async () => {
  const client = fixture.client();
  const request = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  await request.run('own', () =>
    client.locks.mutex('cart').run(async () => {
      const events$ = client.watch.events('cart-key', { initial: true });
      const subscription = events$.subscribe(() => seen.push([request.getStore(), currentLock()]));
      await vi.waitFor(() => expect(seen).toHaveLength(1));
      await client.kv.put('cart-key', 'value');
      await vi.waitFor(() => expect(seen).toHaveLength(2));
      subscription.unsubscribe();
    }),
  );
  expect(seen[1]).toEqual(['own', undefined]);
});
