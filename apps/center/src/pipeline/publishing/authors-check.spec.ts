import { type CreateRelease } from '@conclave/center-api';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { RolloutService } from '../../release/rollout/rollout.service.js';
import { IncidentWorld, lead, responder } from '../../testing/incident-world.js';
import { idOf, root } from '../../testing/teams.js';

const [main, base] = [idOf('shop/main'), idOf('shop/base')];
const blocked = { code: 'invalid', reason: 'other-authors' };

let world: IncidentWorld;
beforeEach(async () => {
  world = await IncidentWorld.open();
  await world.publish('shop/main', 'mode: good\n');
  await world.center.drafts.edit(lead, main, { set: { mode: 'unfinished' } });
  await world.center.drafts.edit(responder, main, { set: { banner: 'sale' } });
});
afterEach(() => world.close());

const release = (more: Partial<CreateRelease> = {}, by = responder) =>
  world.center.releases.release(by, { env: 'prod', documents: [main], ...more });
const read = () => world.center.drafts.read(root, main);
const current = async () => (await read()).current?.content;

it('blocks a release, its dry run and a rollout, and names the other authors and their paths', async () => {
  const message = expect.stringContaining(
    'changes by lead (shop/main: mode); nothing was released',
  ) as string;
  for (const dryRun of [true, false])
    await expect(release({ dryRun })).rejects.toMatchObject({ ...blocked, message });
  const rollout = { env: 'prod', documents: [main], plan: { steps: ['1'] } };
  const rollouts = world.center.app.get(RolloutService);
  await expect(rollouts.start(responder, rollout)).rejects.toMatchObject(blocked);
  expect(await current()).toBe('mode: good\n');
  await rollouts.start(responder, { ...rollout, includeOthers: true });
});

it.each([
  ['includeOthers', () => release({ includeOthers: true })],
  ['seenDraft', async () => release({ documents: [{ ...main, seenDraft: (await read()).draft!.revision }] })],
  ['a user who has no change in it', () => release({}, root)],
])('releases both changes for %s', async (_, attempt) => {
  await attempt();
  expect(await current()).toBe('mode: unfinished\nbanner: sale\n');
});

it('leaves them out on request, and releases them later on their own', async () => {
  await release({ documents: [{ ...main, without: ['mode'] }] });
  expect(await current()).toBe('mode: good\nbanner: sale\n');
  await release();
  expect(await current()).toContain('unfinished');
});

it('counts the changes of all namespaces together', async () => {
  await world.center.drafts.edit(root, base, { set: { host: 'db' } });
  await expect(release({ documents: [main, base] }, root)).rejects.toThrow(
    'lead (shop/main: mode), responder (shop/main: banner)',
  );
});

it('leaves the confirmation to the approver in a protected environment', async () => {
  await world.protect();
  await expect(release()).rejects.toMatchObject({ reason: 'approval-required' });
});

it('ignores a change that a rollback has released in the meantime', async () => {
  await release({ includeOthers: true });
  await world.center.drafts.edit(lead, main, { set: { mode: 'good' } });
  await world.center.drafts.edit(responder, main, { set: { retries: 3 } });
  await world.undo('shop/main');
  await release();
  expect(await current()).toBe('mode: good\nretries: 3\n');
});
