import { type CenterError, type CreateRollback, type ReleaseOutcome } from '@conclave/center-api';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HistoryService } from '../../activity/history/history.service.js';
import { IncidentWorld, lead, responder } from '../../testing/incident-world.js';
import { idOf } from '../../testing/teams.js';
import { ApprovalService } from '../approval/approval.service.js';

const main = idOf('shop/main');
const isRedo = { code: 'conflict', reason: 'redo' };

let world: IncidentWorld;
beforeEach(async () => {
  world = await IncidentWorld.open();
});
afterEach(() => world.close());

function rollback(more: Partial<CreateRollback> = {}): Promise<ReleaseOutcome> {
  world.now += 1_000;
  return world.center.rollbacks.rollback(responder, { ...main, ...more });
}

const mode = async () => /mode: (\w+)/.exec(await world.content(main))?.[1];
const approvals = () => world.center.app.get(ApprovalService);

async function requestOf(attempt: Promise<unknown>): Promise<{ env: string; id: string }> {
  const error = await attempt.catch((failure: unknown) => failure);
  expect(error).toMatchObject({ reason: 'approval-required' });
  return { env: 'prod', id: (error as CenterError).approval! };
}

async function approved<T>(attempt: () => Promise<T>): Promise<T> {
  await approvals().decide(lead, await requestOf(attempt()), 'approved');
  return attempt();
}

describe('a redo', () => {
  let good: number;
  beforeEach(async () => {
    good = await world.publish('shop/main', 'mode: good\n');
    await world.publish('shop/main', 'mode: bad\n');
  });

  it('needs its target, which the dry run marks, and can be undone again', async () => {
    const isUndo = async (number: bigint) =>
      (await world.center.app.get(HistoryService).release(responder, main, number)).isUndo;
    expect(await rollback()).not.toHaveProperty('redo');
    const undoneAt = world.now;
    for (const dryRun of [true, false])
      await expect(rollback({ dryRun })).rejects.toMatchObject({
        ...isRedo,
        message: expect.stringMatching(/rolled back by release 3.*nothing was changed.*--to 2$/),
      });
    expect((await rollback({ to: '2', dryRun: true })).redo).toEqual({
      release: '2',
      undoneBy: '3',
      undoneAt,
    });
    expect(await mode()).toBe('good');
    await rollback({ to: '2' });
    expect(await mode()).toBe('bad');
    await rollback();
    await expect(rollback()).rejects.toMatchObject(isRedo);
    expect([await mode(), await isUndo(3n), await isUndo(4n), await isUndo(5n)]).toEqual([
      'good',
      true,
      undefined,
      true,
    ]);
  });

  it('of a restore works with the command that the error names', async () => {
    await world.restore(good);
    const { message } = (await rollback().catch((error: unknown) => error)) as CenterError;
    await world.restore(Date.parse(/config restore shop --env prod --to (\S+)`/.exec(message)![1]!));
    expect(await mode()).toBe('bad');
    await rollback();
    expect(await mode()).toBe('good');
  });

  it.each([
    ['an undo', () => rollback()],
    ['an approved restore', () => approved(() => world.restore(good))],
    ['an emergency restore', () => world.restore(good, { emergency: 'outage' })],
  ])('needs approval after %s, and its own undo needs none', async (_, undo) => {
    await world.protect(true);
    await undo();
    await expect(rollback()).rejects.toMatchObject(isRedo);
    await approved(() => rollback({ to: '2' }));
    expect(await mode()).toBe('bad');
    await rollback();
    expect(await mode()).toBe('good');
  });

  it('needs approval after an approved rollback to an older release', async () => {
    await world.publish('shop/main', 'mode: worse\n');
    await world.protect();
    await approved(() => rollback({ to: '1' }));
    await requestOf(rollback({ to: '3' }));
    expect(await mode()).toBe('good');
  });
});

describe('a rollback to a release with other secrets', () => {
  const state = async () => [await mode(), await world.reveal(main, 'password')];
  beforeEach(async () => {
    for (const name of ['first', 'second', 'third'])
      await world.publish('shop/main', `mode: ${name}\n`, { secrets: { password: `${name} password` } });
  });

  it('restores those of the previous release without a choice or an approval', async () => {
    await world.protect();
    await rollback({ to: '2' });
    expect(await state()).toEqual(['second', 'second password']);
  });

  it.each([
    ['keep', 'third password'],
    ['restore', 'first password'],
  ] as const)('needs a choice for an older release: %s', async (secrets, password) => {
    await expect(rollback({ to: '1', dryRun: true })).rejects.toMatchObject({
      code: 'conflict',
      reason: 'secrets-differ',
      message: expect.stringContaining('(password)'),
    });
    await rollback({ to: '1', secrets });
    expect(await state()).toEqual(['first', password]);
  });

  it('needs no choice if the secret has only been encrypted again', async () => {
    await world.publish('shop/main', 'mode: fourth\n', { secrets: { password: 'first password' } });
    await rollback({ to: '1' });
    expect(await state()).toEqual(['first', 'first password']);
  });

  it('binds the choice to its approval, whose review shows the effect', async () => {
    await world.protect();
    await requestOf(rollback({ to: '2', secrets: 'keep' }));
    const request = await requestOf(rollback({ to: '1', secrets: 'keep' }));
    expect(await approvals().decide(lead, request, 'approved')).toMatchObject({
      documents: [{ restores: '1', secrets: 'keep' }],
      diffs: [{ changes: [{ path: 'mode' }] }],
    });
    expect(await requestOf(rollback({ to: '1', secrets: 'restore' }))).not.toEqual(request);
    await rollback({ to: '1', secrets: 'keep' });
    expect(await state()).toEqual(['first', 'third password']);
  });

  it('rejects a choice without a target', async () => {
    await expect(rollback({ secrets: 'keep' })).rejects.toMatchObject({ code: 'invalid', field: 'secrets' });
  });
});

it('needs a choice if an older release inherits other secrets, and names the restore that can keep them', async () => {
  await world.publish('shop/base', 'host: db\n', { secrets: { password: 'inherited' } });
  await world.publish('shop/main', 'mode: first\n');
  for (const name of ['second', 'third'])
    await world.publish('shop/main', `mode: ${name}\n`, { extends: ['shop/base'] });
  await expect(rollback({ to: '1' })).rejects.toThrow('(inherited secrets)');
  await expect(rollback({ to: '1', secrets: 'keep' })).rejects.toThrow('conclave config restore shop');
  await rollback({ to: '1', secrets: 'restore' });
  expect(await mode()).toBe('first');
});
