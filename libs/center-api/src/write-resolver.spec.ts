import { describe, expect, it } from 'vitest';
import { CenterClient } from './center-client.js';
import { type AppliedAction, requestIdHeader } from './request-outcome.js';
import { type ResolveTimers } from './resolve-options.js';

const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const pinned = { ...billing, seenRelease: '2' };

/** Time jumps to the next timer whenever nothing else can run. */
class VirtualTimers implements ResolveTimers {
  time = 0;
  readonly pending = new Set<{ readonly at: number; readonly callback: () => void }>();

  now(): number {
    return this.time;
  }

  after(ms: number, callback: () => void): () => void {
    const timer = { at: this.time + ms, callback };
    this.pending.add(timer);
    setImmediate(() => this.fireNext());
    return () => void this.pending.delete(timer);
  }

  private fireNext(): void {
    const [next] = [...this.pending].sort((a, b) => a.at - b.at);
    if (next === undefined) return;
    this.pending.delete(next);
    this.time = next.at;
    next.callback();
  }
}

type Step = (signal: AbortSignal, timers: VirtualTimers) => Promise<Response>;

const json =
  (body: unknown, status = 200): Step =>
  () =>
    Promise.resolve({
      ok: status < 300,
      status,
      text: () => Promise.resolve(JSON.stringify(body)),
    } as Response);
const lost: Step = () => Promise.reject(new TypeError('Failed to fetch'));
const hangs: Step = (signal) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(new Error('aborted'))));
const notApplied = json({ state: 'not-applied' });
const succeeded = (body: unknown) => json({ state: 'succeeded', body: JSON.stringify(body) });
const interrupted = (...actions: AppliedAction[]) => json({ state: 'interrupted', actions, revision: '9' });

/** Each request takes the next step. The last one is repeated. */
function scripted(...steps: Step[]) {
  const timers = new VirtualTimers();
  const ids: string[] = [];
  const paths: string[] = [];
  const states: string[] = [];
  const center = new CenterClient({
    url: '',
    resolveLostResponses: { timers, onProgress: ({ state }) => states.push(state) },
    fetch: (url, init) => {
      const id = (init!.headers as Record<string, string | undefined>)[requestIdHeader];
      if (id !== undefined) ids.push(id);
      paths.push(url as string);
      return (steps.length > 1 ? steps.shift()! : steps[0]!)(init!.signal!, timers);
    },
  });
  return { center, timers, ids, paths, states };
}

describe('a lost response', () => {
  it('is returned after the center has restarted, and leaves no timer', async () => {
    const { center, timers, ids, paths, states } = scripted(
      lost,
      lost,
      json('<html>', 502),
      succeeded({ name: 'prod' }),
    );
    expect(await center.createEnv({ name: 'prod' })).toEqual({ name: 'prod' });
    expect(ids).toEqual([expect.stringMatching(/^[\w-]{16,64}$/)]);
    expect(paths.at(-1)).toBe(`/api/v1/requests/${ids[0]}/outcome`);
    expect([states, timers.pending.size]).toEqual([['lost', 'waiting', 'resolved'], 0]);
  });

  it('is requested when the write and the first query hang', async () => {
    const { center, timers } = scripted(hangs, hangs, json({ state: 'succeeded', body: '' }));
    await center.deleteAppToken('token');
    expect(timers.time).toBe(60_500);
  });

  it('advises an upgrade if the write had failed for an unknown field', async () => {
    const failure = { code: 'invalid', field: 'policy', message: 'property policy should not exist' };
    const { center } = scripted(lost, json({ state: 'failed', failure }));
    await expect(center.rollback(billing)).rejects.toThrow('changed nothing; upgrade the center');
  });

  it('rejects with the failure of the write', async () => {
    const failure = { code: 'forbidden', message: 'protected', reason: 'approval-required', approval: 'a1' };
    const { center } = scripted(lost, json({ state: 'failed', failure }));
    await expect(center.rollback(billing)).rejects.toMatchObject(failure);
  });

  it.each([
    ['unreachable', lost, /unavailable for 60 s/, 60_000],
    ['newer', json({ state: 'postponed' }), /cannot read the outcome/, 0],
    [
      'denying access',
      json({ code: 'login-needed', message: 'invalid password' }, 401),
      /invalid password/,
      0,
    ],
  ])('stays unknown if the center is %s', async (_, step, message, time) => {
    const { center, timers, ids } = scripted(lost, step);
    const error = await center.rollback(pinned).catch((caught: unknown) => caught);
    expect(error).toMatchObject({
      code: 'unknown-outcome',
      requestId: ids[0],
      message: expect.stringMatching(message) as string,
    });
    expect([ids.length, timers.time]).toEqual([1, time]);
  });

  it('is not requested for the write that changes who the caller is', async () => {
    const { center } = scripted(lost, notApplied);
    await expect(center.enableAuthentication()).rejects.toMatchObject({ code: 'unknown-outcome' });
  });
});

describe('a write that was not applied', () => {
  it('is sent again under a new ID', async () => {
    const { center, ids } = scripted(lost, notApplied, json({ revision: '9' }));
    expect(await center.rollback(pinned)).toEqual({ revision: '9' });
    expect(new Set(ids).size).toBe(2);
  });

  it('is sent three times at most', async () => {
    const { center, ids } = scripted(lost, notApplied, lost, notApplied, lost, notApplied);
    await expect(center.createEnv({ name: 'prod' })).rejects.toThrow(/nothing was changed/);
    expect(ids).toHaveLength(3);
  });

  it('is not sent again if it is a rollback that names no release', async () => {
    const { center, ids } = scripted(lost, notApplied);
    await expect(center.rollback(billing)).rejects.toThrow(/nothing was released/);
    expect(ids).toHaveLength(1);
  });

  it('stays unknown once its record may have expired', async () => {
    const { center } = scripted(
      (signal, timers) => ((timers.time += 300_000), lost(signal, timers)),
      notApplied,
    );
    await expect(center.rollback(pinned)).rejects.toMatchObject({ code: 'unknown-outcome' });
  });
});

describe('an interrupted write', () => {
  const released = interrupted({ action: 'released', releases: { 'shop/billing': '3' } });
  const limits = { app: 'shop', namespace: 'limits' };
  const release = { env: 'prod', documents: [billing, limits], skipUnchanged: true };

  it('is a release if that was audited', async () => {
    const changes = [{ path: 'max', after: 5 }];
    const { center } = scripted(
      lost,
      released,
      json({ changes }),
      json({ applied: 1, pending: 2, rejected: 0 }),
    );
    expect(await center.release(release)).toEqual({
      env: 'prod',
      revision: '9',
      documents: [{ app: 'shop', namespace: 'billing', release: '3', changes, instances: 3 }],
      skipped: [limits],
    });
  });

  it('is a release with the policy that the center has stored for it', async () => {
    const policy = { percentage: 95, rollBack: 'default' };
    const progress = json({ applied: 1, pending: 0, rejected: 0 });
    const { center, paths } = scripted(lost, released, json({}), progress, json({ verdict: { policy } }));
    expect((await center.release(release)).policy).toEqual(policy);
    expect(paths.at(-1)).toBe('/api/v1/envs/prod/apps/shop/namespaces/billing/verdict?release=3');
  });

  it('is a release even if its details cannot be read', async () => {
    const { center } = scripted(lost, released, hangs);
    expect(await center.release(release)).toMatchObject({ documents: [{ release: '3', changes: [] }] });
  });

  it('has released nothing if only other actions were audited', async () => {
    const { center } = scripted(lost, interrupted({ action: 'preflight-overridden' }));
    await expect(center.rollback(billing)).rejects.toMatchObject({
      code: 'unavailable',
      message: expect.stringContaining('nothing was released') as string,
    });
  });

  it('is sent again if it is a restore that has released nothing', async () => {
    const restore = (action: AppliedAction['action']) =>
      scripted(lost, interrupted({ action }), json({ at: 1 })).center.incidents.restore({
        ...billing,
        at: 1,
      });
    expect(await restore('preflight-overridden')).toEqual({ at: 1 });
    await expect(restore('rolled-back')).rejects.toMatchObject({ code: 'unknown-outcome' });
  });

  it.each(['promote', 'abort'] as const)("is repeated if it is a rollout's %s", async (action) => {
    const { center } = scripted(lost, interrupted(), json({ id: 'r1' }));
    expect(await center.rollouts[action]({ env: 'prod', id: 'r1' })).toEqual({ id: 'r1' });
  });

  it('stays unknown if its repetition finds the center unavailable', async () => {
    const { center } = scripted(
      lost,
      interrupted(),
      json({ code: 'unavailable', message: 'no quorum' }, 503),
    );
    await expect(center.rollouts.abort({ env: 'prod', id: 'r1' })).rejects.toMatchObject({
      code: 'unknown-outcome',
    });
  });

  it('stays unknown if its repetition reaches a center without the route', async () => {
    const message = 'Cannot POST /api/v1/envs/prod/rollouts/r1/abort';
    const { center } = scripted(lost, interrupted(), json({ code: 'not-found', message }, 404));
    await expect(center.rollouts.abort({ env: 'prod', id: 'r1' })).rejects.toThrow(
      /outcome is unknown.*upgrade the center/,
    );
  });

  it('returns the draft only if it is the one that the request saved', async () => {
    const edit = (revision: string) =>
      scripted(lost, interrupted(), json({ draft: { revision } })).center.editDraft(billing, {});
    expect(await edit('9')).toEqual({ revision: '9' });
    await expect(edit('10')).rejects.toMatchObject({ code: 'unknown-outcome' });
  });

  it.each([
    ['9', 'saved'],
    ['10', 'unknown-outcome'],
  ])('sets a secret again only if the draft is still its own (revision %s)', async (revision, outcome) => {
    const { center } = scripted(lost, interrupted(), json({ draft: { revision } }), json({}));
    const saving = center.secrets.set(billing, [{ path: 'password', value: 'p' }]);
    expect(
      await saving.then(
        () => 'saved',
        ({ code }: { code: string }) => code,
      ),
    ).toBe(outcome);
  });

  it('otherwise reports its actions, and is not repeated', async () => {
    const { center, ids } = scripted(lost, interrupted({ action: 'env-created' }));
    await expect(center.createEnv({ name: 'prod' })).rejects.toThrow(
      /outcome is unknown.*audited: env-created/,
    );
    expect(ids).toHaveLength(1);
  });
});

describe('a full store', () => {
  const full = json({ code: 'invalid', reason: 'store-full', message: 'no space' }, 400);

  it('does not prevent a revocation, which is sent again without an ID', async () => {
    const { center, ids, paths } = scripted(full, json({}));
    await center.deleteAppToken('shop@prod/abc');
    expect([ids.length, paths.length]).toEqual([1, 2]);
  });

  it('rejects any other write', async () => {
    const { center } = scripted(full, json({}));
    await expect(center.createEnv({ name: 'dev' })).rejects.toMatchObject({ reason: 'store-full' });
  });
});
