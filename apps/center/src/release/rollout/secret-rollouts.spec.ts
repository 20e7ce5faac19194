import { type Rollout } from '@conclave/center-api';
import { decodeDraft, encodeDraft } from '@conclave/config-model';
import { expect, it, onTestFinished, vi } from 'vitest';
import { CleartextPurgeService } from '../../editing/secret/cleartext-purge.service.js';
import { frozenRoot } from '../../platform/namespace/frozen-keys.js';
import { billing, root, SecretWorld } from '../../testing/secret-world.js';
import { FrozenDrafts } from './frozen-drafts.js';
import { RolloutEndings } from './rollout-endings.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutService } from './rollout.service.js';

it('applies the key override of a rollout to its promotion, and keeps the key of its frozen secret', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollouts = world.center.app.get(RolloutService);
  await world.set(billing, 'password', 'hunter2');
  const canary = await world.instance('shop', 'billing', {
    appKey: await world.keyOf('shop'),
    labels: { key: 'yes' },
  });
  await world.instance('shop', 'billing', {});
  await world.conclave.advance('2s');
  const plan = { steps: ['1'], labels: { key: ['yes'] }, manual: true };
  const request = { env: 'prod', documents: [billing], plan, preflight: { override: 'one has no key' } };
  const start = async (allowMissingKeys?: string) => {
    const started = rollouts.start(root, { ...request, allowMissingKeys });
    await Promise.allSettled([started, world.conclave.advance('3s')]);
    return started;
  };
  await expect(start()).rejects.toThrow(/key/);
  const rollout = await start('it is being replaced');
  expect(canary.value('password')).toBe('hunter2');
  expect(await world.stored('/conclave/')).not.toContain('hunter2');
  await world.dataKeys.rotate(root, billing);
  await expect(world.dataKeys.retire(root, billing)).rejects.toThrow('needed by a rollout');
  expect(await rollouts.promote(root, rollout)).toMatchObject({ state: 'promoted' });
  expect(await world.reveal(billing, 'password')).toBe('hunter2');
});

it('keeps the key of a secret that an abort has not returned to the draft yet', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollouts = world.center.app.get(RolloutService);
  await world.set(billing, 'password', 'hunter2');
  const plan = { steps: ['1'], manual: true };
  const rollout = await rollouts.start(root, { env: 'prod', documents: [billing], plan });
  await world.save(billing, 'hosts: [unclosed\n');
  await rollouts.abort(root, rollout);
  await world.dataKeys.rotate(root, billing);
  await expect(world.dataKeys.retire(root, billing)).rejects.toThrow('needed by a rollout');
  await world.save(billing, 'hosts: []\n');
  await world.conclave.advance('1s');
  expect(await world.reveal(billing, 'password', 'draft')).toBe('hunter2');
});

it.each([
  ['in the draft', undefined, false, 'new'],
  ['that is released', undefined, true, 'new'],
  ['followed by a new value', 'newest', false, 'newest'],
])('merges an aborted secret with a key rotation %s', async (_, value, isReleased, expected) => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollouts = world.center.app.get(RolloutService);
  await world.set(billing, 'password', 'old');
  await world.release(billing);
  await world.set(billing, 'password', 'new');
  const plan = { steps: ['1'], manual: true };
  const rollout = await rollouts.start(root, { env: 'prod', documents: [billing], plan });
  await world.dataKeys.rotate(root, billing);
  if (value !== undefined) await world.set(billing, 'password', value);
  if (isReleased) await world.release(billing);
  await rollouts.abort(root, rollout);
  expect(await world.reveal(billing, 'password', 'draft')).toBe(expected);
});

it('rejects a promotion while a new instance lacks the key, until a user overrides that', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollouts = world.center.app.get(RolloutService);
  await world.set(billing, 'password', 'hunter2');
  const rollout = await rollouts.start(root, {
    env: 'prod',
    documents: [billing],
    plan: { steps: ['1'], manual: true, labels: { no: ['one'] } },
  });
  await world.instance('shop', 'billing', {});
  await expect(rollouts.promote(root, rollout)).rejects.toMatchObject({ reason: 'missing-keys' });
  const overrides = { allowMissingKeys: 'it is being replaced', preflight: { override: 'it has no key' } };
  expect(await rollouts.promote(root, rollout, overrides)).toMatchObject({ state: 'promoted' });
});

it('keeps an aborted change next to a secret in a list when a key rotation is released', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollouts = world.center.app.get(RolloutService);
  await world.save(billing, 'replicas:\n  - host: old-host\n    password: x\n');
  await world.set(billing, 'replicas.0.password', 'hunter2');
  await world.release(billing);
  await world.center.drafts.edit(root, billing, { set: { 'replicas.0.host': 'new-host' } });
  const rollout = await rollouts.start(root, {
    env: 'prod',
    documents: [billing],
    plan: { steps: ['1'], manual: true },
  });
  await world.dataKeys.rotate(root, billing);
  await world.release(billing);
  await rollouts.abort(root, rollout);
  expect(await world.content(billing)).toContain('new-host');
});

async function rollOutPassword(world: SecretWorld) {
  await world.set(billing, 'password', 'old');
  await world.set(billing, 'token', 'same');
  await world.release(billing);
  await world.set(billing, 'password', 'new');
  const plan = { steps: ['1'], manual: true };
  return world.center.app.get(RolloutService).start(root, { env: 'prod', documents: [billing], plan });
}

/** @param meanwhile runs before the content returns to the draft. */
async function abortAutomatically(
  { center: { app } }: SecretWorld,
  rollout: Rollout,
  meanwhile?: () => Promise<unknown>,
) {
  const stored = async () => (await app.get(RolloutRows).get(rollout))!;
  const frozen = app.get(FrozenDrafts);
  const paused = vi.spyOn(frozen, 'restore').mockResolvedValue();
  await app.get(RolloutEndings).abort(await stored(), { code: 'unhealthy' }, root.actor);
  await meanwhile?.();
  paused.mockRestore();
  await frozen.restore((await stored()).row);
}

it('does not mark a key rotation as an aborted change', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  await world.set(billing, 'token', 'same');
  await world.release(billing);
  await world.dataKeys.rotate(root, billing);
  await world.center.drafts.edit(root, billing, { set: { mode: 'bad' } });
  const request = { env: 'prod', documents: [billing], plan: { steps: ['1'], manual: true } };
  await abortAutomatically(world, await world.center.app.get(RolloutService).start(root, request));
  expect((await world.release(billing)).withheld).toMatchObject([{ paths: ['mode'] }]);
  expect(await world.content(billing)).toContain((await world.dataKeys.list(root, billing)).keys.at(-1)!.id);
});

it('does not show an aborted secret as a rotation when the rollout has no notes by path', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollout = await rollOutPassword(world);
  // A very large draft has one note for the whole document.
  const [frozen] = (await world.client.kv.range(frozenRoot, { prefix: true })).entries;
  await world.client.kv.put(frozen!.key, encodeDraft({ ...decodeDraft(frozen!.text), changes: new Map() }));
  await world.dataKeys.rotate(root, billing);
  await abortAutomatically(world, rollout);
  const { draft } = await world.center.drafts.read(root, billing);
  expect(draft?.changes.map(({ secretChange }) => secretChange)).toEqual(['changed', 'reencrypted']);
});

it('keeps a promoted secret although the draft has a key rotation of the old one', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollout = await rollOutPassword(world);
  await world.dataKeys.rotate(root, billing);
  await world.center.app.get(RolloutService).promote(root, rollout);
  const { draft } = await world.center.drafts.read(root, billing);
  expect(draft?.changes).toMatchObject([{ path: 'token', secretChange: 'reencrypted' }]);
  await world.release(billing);
  expect(await world.reveal(billing, 'password')).toBe('new');
});

it('names an aborted secret that keeps a rotation from being released', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  await abortAutomatically(world, await rollOutPassword(world));
  await world.dataKeys.rotate(root, billing);
  const { draft } = await world.center.drafts.read(root, billing);
  expect(draft?.changes.map(({ secretChange }) => secretChange)).toEqual(['changed', 'reencrypted']);
  await expect(world.dataKeys.retire(root, billing)).rejects.toThrow('set the secrets again');
});

it.each([
  ['password', 'password: old\n', 'password: new\n'],
  ['db.0.password', 'db:\n  - { host: a, password: old }\n', 'db:\n  - { host: b, password: new }\n'],
])(
  'returns the aborted value of %s encrypted, if the old one was encrypted meanwhile',
  async (path, old, next) => {
    const world = await SecretWorld.open();
    onTestFinished(() => world.close());
    const rollouts = world.center.app.get(RolloutService);
    await world.save(billing, old);
    await world.release(billing);
    await world.save(billing, next);
    const plan = { steps: ['1'], manual: true };
    const rollout = await rollouts.start(root, { env: 'prod', documents: [billing], plan });
    await expect(world.set(billing, path)).rejects.toThrow('a running rollout changes');
    await abortAutomatically(world, rollout, () => world.set(billing, path));
    expect(await world.reveal(billing, path, 'draft')).toBe('new');
    expect(await world.content(billing)).not.toContain('host: a');
  },
);

it('hides the cleartext that an aborted rollout has kept once its path is secret, and lets a purge remove it', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const rollouts = world.center.app.get(RolloutService);
  await world.save(billing, 'password: hunter1\n');
  await world.release(billing);
  await world.save(billing, 'password: hunter2\nmode: bad\n');
  const request = { env: 'prod', documents: [billing], plan: { steps: ['1'], manual: true } };
  const rollout = await rollouts.abort(root, await rollouts.start(root, request));
  await world.conclave.advance('1s');
  await world.set(billing, 'password', 'hunter3');
  expect(JSON.stringify(await rollouts.get(root, rollout))).not.toContain('hunter');
  await world.release(billing);
  await world.center.app.get(CleartextPurgeService).purge(root, billing, {});
  expect(await world.stored()).not.toContain('hunter');
  expect((await rollouts.get(root, rollout)).documents[0]?.changes).toMatchObject([
    { path: 'password', isSecret: true },
    { path: 'mode', after: 'bad' },
  ]);
});
