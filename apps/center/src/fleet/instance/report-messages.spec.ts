import { configClass } from '@conclave/client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ann, billing, limits, RolloutWorld } from '../../testing/rollout-world.js';
import { userWith } from '../../testing/test-center.js';

let world: RolloutWorld;
beforeEach(async () => {
  world = await RolloutWorld.open(1);
  await world.any.center.catalogue.changeNamespace(ann, limits, { isPublic: false });
});
afterEach(() => world.close());

const config = () => world.instances.get('pod-1')!.client.config;
const rejecting = (violations: (version: unknown) => string[]) =>
  config().ref(
    configClass({
      name: 'Limits',
      namespace: 'limits',
      validate: (value) =>
        value['version'] === 1 ? { value } : { violations: violations(value['version']) },
    }),
  );

async function seenBy(principal = ann): Promise<string> {
  const { instances } = world.any.center;
  await world.conclave.advance('2s');
  return JSON.stringify([
    await instances.list(principal, 'prod'),
    await instances.progress(principal, billing),
    await instances.allProgress(principal, 'prod'),
  ]);
}

const overridden = { preflight: { override: 'tests the reports' } };

it.each<[string, () => unknown]>([
  ['a sibling in the release', () => rejecting((version) => [`version: is ${String(version)}`])],
  [
    'a validator of all namespaces',
    () =>
      config().addValidator((documents) => [`is ${String(documents.get('limits')?.values.get('version'))}`]),
  ],
])('shows the message of %s only to the viewers of what it quotes', async (_, reject) => {
  await reject();
  await world.edit({ version: 'private-value' }, [limits]);
  await world.release({ other: 1 }, [billing, limits], overridden);
  expect(await seenBy()).toContain('private-value');
  const seen = await seenBy(userWith('bob', 'config:viewer:prod/shop/billing'));
  expect(seen).toContain('"state":"rejected"');
  expect(seen).not.toContain('private-value');
});

it("shows a rollout's reason that can quote a public namespace to a user without a role for it", async () => {
  await world.rollOut({ steps: ['1'], manual: true }, { max: 'many' });
  await world.conclave.advance('5s');
  const bob = userWith('bob', 'config:viewer:prod/shop/limits');
  expect(await world.any.rollouts.list(bob, 'prod')).toMatchObject([
    { reason: { detail: expect.stringContaining('max must be a number') as string } },
  ]);
});

it('reports a rejection whose message exceeds the size of a request', async () => {
  await rejecting(() =>
    Array.from({ length: 20_000 }, (_, at) => `hosts.${at}: ${'is invalid; '.repeat(10)}`),
  );
  await world.release({ version: 2 }, [limits], overridden);
  await world.conclave.advance('2s');
  const { entries } = await world.store.kv.range('/conclave/instances/', { prefix: true });
  expect(entries[0]!.text.length).toBeLessThan(3_000);
  expect(await world.any.center.instances.list(ann, 'prod')).toMatchObject([{ state: 'rejected' }]);
});
