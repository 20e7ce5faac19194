import { type etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { ConclaveError, InvalidArgumentError, MaybeAppliedError, UnauthorizedError } from '../base/errors.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';

type Fault = (request: pb.TxnRequest, send: () => Promise<pb.TxnResponse>) => Promise<pb.TxnResponse>;

const keysOf = ({ success }: pb.TxnRequest, kind: string): string[] =>
  success.flatMap(({ request }) => {
    if (request?.$case === 'request_txn') return keysOf(request.value, kind);
    return request?.$case === kind ? [Buffer.from((request.value as pb.PutRequest).key).toString()] : [];
  });

/** A client that has its session. `writes` has the puts and deletes of each later request. */
async function open(fault: Fault = (_, send) => send()) {
  const world = new FakeWorld();
  const { locks, kv } = world.client();
  await locks.mutex('first').run(() => Promise.resolve());
  const writes: string[] = [];
  const txn = world.store.txn.bind(world.store);
  world.store.txn = (request, options) => {
    const [puts, deletes] = ['request_put', 'request_delete_range'].map(
      (kind) => keysOf(request, kind).length,
    );
    if (puts! + deletes! > 0) writes.push(`+${puts} -${deletes}`);
    return fault(request, () => txn(request, options));
  };
  const acquire = async (names: readonly (string | string[])[], options = {}) => {
    const claims = names.map((name) => outcomeOf(locks.mutex(name, options).acquire()));
    await world.clock.advance(1_000);
    return claims;
  };
  const keys = async () => (await kv.range('', { prefix: true })).entries.length;
  return { world, locks, writes, acquire, keys };
}

const names = (count: number) => Array.from({ length: count }, (_, at) => `name${at}`);
const held = (claims: { value?: { isHeld(): boolean } | undefined }[]) =>
  claims.map(({ value }) => value?.isHeld() === true);

describe('claims that a session makes at the same moment', () => {
  it('share requests within the limit of a transaction, and so do their releases', async () => {
    const { writes, acquire, keys } = await open();
    const claims = await acquire(names(40));
    expect(held(claims)).not.toContain(false);
    await Promise.all(claims.map(({ value }) => value!.release()));
    expect(writes).toEqual(['+25 -0', '+15 -0', '+0 -25', '+0 -15']);
    expect(await keys()).toBe(0);
  });

  it('wait for the holder of their own name only', async () => {
    const { world, acquire } = await open();
    const other = await world.client().locks.mutex('b').acquire();
    const claims = await acquire(['a', 'b', 'c']);
    expect(held(claims)).toEqual([true, false, true]);
    await other.release();
    await world.clock.settle();
    expect(held(claims)).toEqual([true, true, true]);
  });

  it('get different places in one queue', async () => {
    const { world, locks } = await open();
    const claims = [0, 1, 2].map(() => outcomeOf(locks.semaphore('s', { limit: 2 }).acquire()));
    await world.clock.settle();
    expect(held(claims)).toEqual([true, true, false]);
  });

  it('get different places when one raw queue contains the other', async () => {
    const { acquire } = await open();
    expect(held(await acquire(['a/b', 'a'], { raw: true }))).toEqual([true, false]);
  });

  it('are listed separately, and a claim on several names has a revision of its own', async () => {
    const { locks, writes, acquire } = await open();
    await acquire(['a', 'b', ['c', 'd']]);
    expect(writes.sort()).toEqual(['+2 -0', '+2 -0']);
    expect(await locks.mutex(['a', 'b', 'c', 'd']).queue()).toHaveLength(3);
  });

  it('are not all denied for one denied name', async () => {
    const denied = new UnauthorizedError('permission denied', { reason: 'PermissionDenied' });
    const { acquire } = await open((request, send) =>
      keysOf(request, 'request_put').some((key) => key.includes('secret')) ? Promise.reject(denied) : send(),
    );
    const claims = await acquire(['a', 'secret', 'b']);
    expect(held(claims)).toEqual([true, false, true]);
    expect(claims[1]!.error).toMatchObject({ reason: 'PermissionDenied' });
  });

  it('find their keys after a lost response, and leave none behind', async () => {
    let losses = 1;
    const { world, acquire, keys } = await open(async (_, send) => {
      const response = await send();
      if (losses-- > 0) throw new MaybeAppliedError('the response was lost');
      return response;
    });
    const claims = await acquire(['a', 'b']);
    expect(held(claims)).toEqual([true, true]);
    await Promise.all(claims.map(({ value }) => value!.release()));
    await world.clock.settle();
    expect(await keys()).toBe(0);
  });

  it('never share a request with a release, which a full store still accepts', async () => {
    let isFull = false;
    const full = new ConclaveError('resource-exhausted', 'no space', false, { reason: 'NoSpace' });
    const { writes, acquire, keys } = await open((request, send) =>
      isFull && keysOf(request, 'request_put').length > 0 ? Promise.reject(full) : send(),
    );
    const claims = await acquire(['a', 'b']);
    isFull = true;
    await Promise.all([acquire(['c', 'd']), ...claims.map(({ value }) => value!.release())]);
    expect(writes.filter((write) => !/\+0|-0/.test(write))).toEqual([]);
    expect(await keys()).toBe(0);
  });

  it('adapt to a lower limit of operations', async () => {
    const tooMany = new InvalidArgumentError('too many operations', { reason: 'TooManyOps' });
    const { writes, acquire } = await open((request, send) =>
      request.success.length > 4 ? Promise.reject(tooMany) : send(),
    );
    const first = await acquire(names(8));
    expect(held(first)).not.toContain(false);
    writes.length = 0;
    await acquire(names(16).slice(8));
    expect(writes).toEqual(['+4 -0', '+4 -0']);
  });
});
