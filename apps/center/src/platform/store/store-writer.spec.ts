import { compare, ConclaveError, MaybeAppliedError, op, UnavailableError } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { describe, expect, it } from 'vitest';
import { type Interception, interceptWrites } from '../../testing/intercepted-writes.js';
import { audited, centerActor } from '../audit-log/audit-entry.js';
import { retryDeadlineMs, StoreWriter } from './store-writer.js';

const event = { action: 'env-created', env: 'prod' } as const;
const lost = new MaybeAppliedError('the response was lost');

/** Each fault applies to one write, in order. */
function open(...faults: Interception[]) {
  const conclave = fakeConclave();
  const [client, other] = [conclave.client(), conclave.client()];
  interceptWrites(client, (send) => faults.shift()?.(send) ?? send());
  const clock = { now: 0 };
  const audit = async () => (await other.kv.range('/conclave/audit/', { prefix: true })).entries.length;
  return { writer: new StoreWriter(client, () => clock.now), other, clock, audit };
}

const loseResponse: Interception = (send) => send().then(() => Promise.reject(lost));
const loseRequest: Interception = () => Promise.reject(lost);
const fail =
  (error: Error): Interception =>
  () =>
    Promise.reject(error);
const full = new ConclaveError('resource-exhausted', 'no space', false, { reason: 'NoSpace' });

describe.each([
  ['an audited commit', [audited(centerActor, event)]],
  ['a commit without an audit entry', []],
])('%s', (_, entries) => {
  const create = (writer: StoreWriter) =>
    writer.commit([compare.missing('a')], [op.put('a', 'mine'), ...entries]);

  it.each([
    ['its response is lost', [loseResponse]],
    ['its request is lost', [loseRequest]],
    ['every response is lost', [loseResponse, loseResponse, loseResponse, loseResponse]],
    ['its response is lost in an outage', [loseResponse, fail(new UnavailableError('no leader'))]],
    ['its response is lost, and the store is then full', [loseResponse, fail(full)]],
  ])('applies once and returns its revision when %s', async (_, faults) => {
    const { writer, other, audit } = open(...faults);
    const revision = await create(writer);
    expect(await other.kv.get('a')).toMatchObject({ modRevision: revision, version: 1n });
    expect(await audit()).toBe(entries.length);
  });

  it('makes a delayed request fail', async () => {
    const delayed: Parameters<Interception>[0][] = [];
    const { writer, audit } = open((send) => (delayed.push(send), Promise.reject(lost)));
    await create(writer);
    expect([(await delayed[0]()).succeeded, await audit()]).toEqual([false, entries.length]);
  });

  it('has an unknown outcome while the request may still arrive', async () => {
    const { writer } = open(loseRequest, loseRequest, loseRequest, loseRequest);
    await expect(create(writer)).rejects.toMatchObject({ code: 'unknown-outcome' });
  });

  it('never reports a conflict for a write that another one has replaced', async () => {
    const { writer, other } = open(async (send) => {
      await send();
      await other.kv.put('a', 'theirs');
      throw lost;
    });
    const outcome = await create(writer).catch((error: { code: string }) => error.code);
    expect(outcome).toEqual(entries.length > 0 ? 2n : 'unknown-outcome');
  });
});

describe.each([
  ['deletes a missing row', op.delete('missing')],
  ['deletes an empty range', op.delete('missing/', { prefix: true })],
  ['repeats a value', op.put('old', 'same')],
])('a commit whose first operation %s', (_, first) => {
  const allLost = [loseRequest, loseRequest, loseRequest, loseRequest];

  it.each([
    ['every request is lost', allLost, [], [op.put('a', 'mine')]],
    ['a later deletion is missing', allLost, [], [op.delete('fence')]],
    ['its condition fails', [loseRequest], [compare.missing('fence')], []],
    ['another row was there first', [loseRequest], [compare.missing('fence')], [op.put('fence', 'mine')]],
  ])('has an unknown outcome when %s', async (_, faults, conditions, rest) => {
    const { writer, other } = open(...faults);
    await other.kv.put('old', 'same');
    await other.kv.put('fence', 'theirs');
    await expect(writer.commit(conditions, [first, ...rest])).rejects.toMatchObject({
      code: 'unknown-outcome',
    });
  });

  it('returns its revision when only the response is lost', async () => {
    const { writer, other } = open(loseResponse);
    await other.kv.put('old', 'same');
    const revision = await writer.commit([compare.missing('a')], [first, op.put('a', 'mine')]);
    expect(await other.kv.get('a')).toMatchObject({ modRevision: revision, version: 1n });
  });
});

describe('a commit', () => {
  it('does not take rows of different revisions for its own', async () => {
    const { writer, other } = open(loseRequest);
    for (const key of ['a', 'b']) await other.kv.put(key, 'same');
    const commit = writer.commit([compare.missing('a')], [op.put('a', 'same'), op.put('b', 'same')]);
    await expect(commit).rejects.toMatchObject({ code: 'unknown-outcome' });
  });

  it('that only deletes succeeds when its response is lost', async () => {
    const { writer, other } = open(loseResponse);
    const { revision } = await other.kv.put('a', 'old');
    expect(await writer.commit([compare.modRevision('a').equals(revision)], [op.delete('a')])).toBe(
      revision + 1n,
    );
  });

  it.each([
    ['its response is lost', [loseResponse], 3n],
    ['every request is lost', [loseRequest, loseRequest, loseRequest, loseRequest], 'unknown-outcome'],
  ])('of an unchanged value claims only a new revision when %s', async (_, faults, outcome) => {
    const { writer, other } = open(...faults);
    const { revision } = await other.kv.put('a', 'same');
    const commit = writer.commit([compare.modRevision('a').equals(revision)], [op.put('a', 'same')]);
    expect(await commit.catch((error: { code: string }) => error.code)).toBe(outcome);
  });

  it('without conditions writes its audit entry once', async () => {
    const { writer, other } = open(loseResponse);
    await writer.record(centerActor, event);
    const { entries } = await other.kv.range('/conclave/audit/', { prefix: true });
    expect(entries).toMatchObject([{ version: 1n }]);
  });

  it('that is too large is rejected before it is sent', async () => {
    const { writer } = open(fail(new Error('sent')));
    await expect(writer.write(op.put('a', 'é'.repeat(800_000)))).rejects.toThrow('needs 1600001 bytes');
  });
});

describe('compare-and-retry', () => {
  it('ends at its deadline, and records an event of its attempts once', async () => {
    const { writer, clock, audit } = open();
    let attempts = 0;
    const attempt = async () => {
      attempts += 1;
      clock.now += retryDeadlineMs / 4;
      await writer.retry('a key', () => writer.record(centerActor, event).then(() => true));
    };
    await expect(writer.retry('the draft', attempt)).rejects.toMatchObject({
      code: 'conflict',
      message: expect.stringContaining('the draft'),
    });
    expect([attempts, await audit()]).toEqual([4, 1]);
    await writer.record(centerActor, event);
    expect(await audit()).toBe(2);
  });

  it('ends when the clock stands still', async () => {
    await expect(open().writer.retry('a key', async () => undefined)).rejects.toThrow('kept interfering');
  });
});

it('logs the audit entries of one commit in their order', async () => {
  const { writer, other } = open();
  const envs = Array.from({ length: 20 }, (_, at) => `env${at}`);
  await writer.commit(
    [],
    envs.map((env) => audited(centerActor, { ...event, env })),
  );
  const { entries } = await other.kv.range('/conclave/audit/', { prefix: true });
  expect(entries.map(({ text }) => JSON.parse(text).env)).toEqual(envs);
});
