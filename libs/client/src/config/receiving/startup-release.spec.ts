import { supervisedVariable } from '@conclave/config-model';
import { BehaviorSubject, firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { type JoinedWrapper } from '../../base/shared-report.js';
import { outcomeOf } from '../../testing/outcome.js';
import { configClass } from '../model/config-class.js';
import { internal, type InternalConfigOptions } from '../model/config-options.js';
import { FakeCenter } from '../testing/fake-center.js';
import { startupDocuments } from './startup-release.js';

const Database = configClass({
  name: 'Database',
  namespace: 'env',
  properties: { user: { path: 'DB_USER', default: 'nobody' } },
  validate: (value) => (value['user'] === 'root' ? { violations: ['not root'] } : { value }),
});

const supervised = { env: 'dev', namespaces: ['shop/env'], variables: { only: ['DB_USER'] } };

/** The cache has release 1, and `conclave run` has started the process with release 2. */
async function underWrapper(user: string, options: Partial<InternalConfigOptions> = {}, isLinked = true) {
  const center = new FakeCenter();
  center.publish({ env: { content: 'DB_USER: cached' } });
  const earlier = center.client();
  await earlier.config.ref(Database);
  await earlier.close();
  center.publish({ env: { content: `DB_USER: ${user}` } });
  const view = await firstValueFrom(center.client({ cache: false }).config.document$('env'));
  // The documents reach the command as JSON.
  const startup = JSON.parse(JSON.stringify({ 'shop/env': startupDocuments(view) })) as object;
  const wrapper = { namespaces: [], decisionMs: 1_000, decisions$: new BehaviorSubject({ startup }) };
  const start = () => {
    const all: Partial<InternalConfigOptions> = {
      environment: { [supervisedVariable]: JSON.stringify(supervised), DB_USER: user },
      [internal]: isLinked ? { wrapper: wrapper as unknown as JoinedWrapper } : {},
      ...options,
    };
    const client = center.client(all);
    return { client, outcome: outcomeOf(client.config.ref(Database)) };
  };
  return { center, start, codes: () => center.warnings.map(({ code }) => code) };
}

describe('the release that the variables of a process came from', () => {
  it.each(['allow-cached', 'defaults'] as const)(
    'precedes the cache with %s, and needs no restart',
    async (mode) => {
      const { center, start, codes } = await underWrapper('writer', { start: { mode } });
      center.store.partition();
      const { outcome } = start();
      await center.clock.advance(5_000);
      expect(outcome.value?.value).toEqual({ user: 'writer' });
      expect(center.warnings[0]?.message).toContain('the variables of this process came from');
      center.store.heal();
      await center.clock.advance(5_000);
      expect([outcome.value?.freshness.kind, codes()]).toEqual(['live', ['started-from-cache']]);
    },
  );

  it('is still validated', async () => {
    const { center, start } = await underWrapper('root');
    center.store.partition();
    const { outcome } = start();
    await center.clock.advance(5_000);
    expect(outcome.value?.value).toEqual({ user: 'cached' });
  });

  it('does not replace the store with require-live', async () => {
    const { center, start } = await underWrapper('writer', { start: { mode: 'require-live' } });
    center.store.partition();
    const { outcome } = start();
    await center.clock.advance(5_000);
    expect(outcome.error).toMatchObject({ code: 'config-unavailable' });
  });

  it.each(['a class', 'a validator'])(
    'precedes the cache when %s rejects a newer release',
    async (rejecter) => {
      const { center, start } = await underWrapper('writer');
      center.publish({ env: { content: `DB_USER: ${rejecter === 'a class' ? 'root' : 'admin'}` } });
      const { client, outcome } = start();
      client.config.addValidator((views) => (views.get('env')?.tree['DB_USER'] === 'admin' ? ['no'] : []));
      await center.clock.advance(1_000);
      expect(outcome.value?.value).toEqual({ user: 'writer' });
    },
  );

  it('is the baseline for a restart when a newer release arrives first', async () => {
    const { center, start, codes } = await underWrapper('writer');
    center.publish({ env: { content: 'DB_USER: reader' } });
    const { outcome } = start();
    await center.clock.advance(1_000);
    expect([outcome.value?.value, codes()]).toEqual([{ user: 'writer' }, ['restart-needed']]);
  });

  it('is recognized by its values in a command that has not joined the wrapper', async () => {
    const { center, start, codes } = await underWrapper('writer', {}, false);
    center.store.partition();
    const { outcome } = start();
    await center.clock.advance(5_000);
    center.store.heal();
    await center.clock.advance(5_000);
    expect([outcome.value?.value, codes()]).toEqual([{ user: 'writer' }, ['started-from-cache']]);
  });
});

describe('the timeout of a start', () => {
  it('does not count time in which the event loop is blocked', async () => {
    const center = new FakeCenter();
    center.publish({ env: { content: 'DB_USER: writer' } });
    center.store.partition();
    const outcome = outcomeOf(center.client().config.ref(Database));
    await center.clock.advance(100);
    center.store.heal();
    center.clock.stall(20_000);
    await center.clock.advance(2_000);
    expect(outcome.error ?? outcome.value?.value).toEqual({ user: 'writer' });
  });
});
