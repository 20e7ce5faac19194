import { CenterError } from '@conclave/center-api';
import { ConfigModelError, decodeInstance, instanceKey } from '@conclave/config-model';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { DeclaredService } from '../../fleet/declared/declared.service.js';
import { KeyPrefixService } from '../../fleet/coordination/key-prefix.service.js';
import { SharingService } from '../../pipeline/sharing/sharing.service.js';
import { RolloutService } from '../../release/rollout/rollout.service.js';
import { billing, root, SecretWorld, shared } from '../../testing/secret-world.js';
import { DeletionService } from './deletion.service.js';
import { readsOfReport } from './usages.js';

const release = { release: '1', sha256: 'x', gray: 'g', error: 'e' };
const bases = { 'shop/billing': release };
const valid = {
  ...{
    version: 1,
    sdk: '0.6.0',
    labels: { zone: 'a' },
    address: '10.0.0.1',
    startedAt: 1,
    build: 'b',
    stopping: false,
  },
  ...{ health: { state: 'healthy', reason: 'r' }, sharedId: { instanceId: 'i', alias: 'a' }, keyIds: ['k'] },
  capabilities: ['c'],
  coordination: {
    scope: 'app',
    keyPrefix: '',
    leases: ['1'],
    declared: [{ folder: 'locks', name: 'n', prefixes: ['p'] }],
  },
  namespaces: {
    'shop/shared': {
      ...{ ...release, state: 'rejected', source: 'live', causes: ['shop/billing'], overridden: ['p'] },
      ...{ extends: bases, running: { ...release, extends: bases } },
    },
  },
};
const texts = ['', '..', '\ud800', '\0', '%', 'A/B', 'a/%zz', '__proto__', '9'.repeat(20), 'x'.repeat(300)];
const values: readonly unknown[] = [
  ...texts,
  null,
  true,
  -1,
  0.5,
  9e15,
  [],
  {},
  [{ toString: 1 }],
  { toString: 1 },
];

/** Every copy of a value in which one member has another name or value. */
function mutationsOf(value: unknown): readonly unknown[] {
  if (typeof value !== 'object' || value === null) return values;
  if (Array.isArray(value)) return [...values, ...mutationsOf(value[0]).map((item) => [item])];
  const changed = Object.entries(value).flatMap(([name, member]: [string, unknown]) => [
    ...mutationsOf(member).map((mutation) => ({ ...value, [name]: mutation })),
    ...(name.includes('/') ? texts.map((text) => ({ [text]: member })) : []),
  ]);
  return [...values, ...changed];
}

const reports = mutationsOf(valid).map((report) => JSON.stringify(report));
const keyOf = (at: number): string => instanceKey({ env: 'prod', app: 'pay', instance: `pod-${at}` });

it('decodes a malformed report into usable fields, or rejects it as an invalid row', () => {
  expect(readsOfReport(keyOf(0), JSON.stringify(valid))).toHaveLength(3);
  for (const text of reports) {
    try {
      const { startedAt = 0, namespaces } = decodeInstance(text);
      new Date(startedAt).toISOString();
      for (const applied of namespaces.values()) expect(applied.release).toBeLessThan(2n ** 64n);
    } catch (error) {
      expect(error, text).toBeInstanceOf(ConfigModelError);
    }
  }
});

it('serves every reader of reports while malformed ones exist', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const { app, instances, releases } = world.center;
  await world.set(shared, 'p', 'one');
  await world.release(shared);
  const [sample] = await fc.sample(fc.shuffledSubarray(reports, { minLength: 400, maxLength: 400 }), {
    seed: 38,
    numRuns: 1,
  });
  for (const [at, text] of sample.entries()) await world.client.kv.put(keyOf(at), text);
  await world.conclave.settle();
  await world.set(shared, 'p', 'two');
  const proposal = { env: 'prod', documents: [shared] };
  expect((await instances.list(root, 'prod')).length).toBeGreaterThan(100);
  await instances.allProgress(root, 'prod');
  await world.appKeys.list(root, { env: 'prod', app: 'pay' });
  await app.get(DeclaredService).keys(root, shared);
  await app.get(KeyPrefixService).list(root);
  await app.get(SharingService).links(root, 'prod');
  await app.get(RolloutService).preview(root, { ...proposal, plan: { steps: ['1'] } });
  await releases.release(root, proposal);
  await app.get(DeletionService).delete(root, { kind: 'env', env: 'dev' });
  await expect(
    app.get(DeletionService).delete(root, { kind: 'namespace', ...billing }),
  ).rejects.toBeInstanceOf(CenterError);
});
