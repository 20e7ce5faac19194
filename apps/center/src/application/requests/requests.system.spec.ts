import { authorHeader, requestIdHeader } from '@conclave/center-api';
import { UnavailableError } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { receiptKey, requestProgress } from '../../platform/store/request-receipts.js';
import { type Interception, interceptWrites } from '../../testing/intercepted-writes.js';
import { openTestCenter, person, userWith } from '../../testing/test-center.js';
import { RequestOutcomeService } from './request-outcome.service.js';

const id = 'a-random-request-id';
const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const ann = person('Ann');

async function twoCenters() {
  const conclave = fakeConclave();
  const faults: Interception[] = [];
  const open = async (own: Interception[]) => {
    const client = conclave.client();
    interceptWrites(client, (send) => own.shift()?.(send) ?? send());
    const center = await openTestCenter(client, {
      hasRoutes: true,
      wall: () => conclave.clock.wall(),
      clock: conclave.clock,
    });
    onTestFinished(() => center.close());
    const post = async (path: string, payload: object, requestId?: string) => {
      const headers = { [authorHeader]: 'person Ann', ...(requestId && { [requestIdHeader]: requestId }) };
      return center.app.inject({ method: 'POST', url: `/api/v1${path}`, headers, payload });
    };
    const outcome = async () => (await post(`/requests/${id}/outcome`, {})).json();
    return { center, post, outcome };
  };
  const [first, second] = [await open(faults), await open([])];
  const { catalogue, drafts, releases } = first.center;
  await catalogue.createEnv(ann, { name: 'prod' });
  await catalogue.createApp(ann, { name: 'shop' });
  await catalogue.createNamespace(ann, 'shop', { name: 'billing' });
  for (const mode of ['good', 'bad']) {
    await drafts.edit(ann, billing, { set: { mode } });
    await releases.release(ann, { env: 'prod', documents: [billing] });
  }
  const current = async () => (await drafts.read(ann, billing)).current?.content;
  return { conclave, faults, first, second, current, rollBack: () => first.post('/rollbacks', billing, id) };
}

describe('the outcome of a request', () => {
  it('is its response at the same center, and its actions at another one', async () => {
    const { first, second, rollBack } = await twoCenters();
    const response = await rollBack();
    expect(await first.outcome()).toEqual({ state: 'succeeded', body: response.body });
    expect(await second.outcome()).toEqual({
      state: 'interrupted',
      actions: [{ action: 'rolled-back', releases: { 'shop/billing': '3' } }],
      revision: response.json().revision,
    });
  });

  it("includes its response for one minute of the center's clock", async () => {
    const { conclave, first, rollBack } = await twoCenters();
    await rollBack();
    await conclave.advance('59s');
    expect(await first.outcome()).toMatchObject({ state: 'succeeded' });
    await conclave.advance('1s');
    expect(await first.outcome()).toMatchObject({ state: 'interrupted' });
  });

  it('is its error if it failed', async () => {
    const { first } = await twoCenters();
    const response = await first.post('/envs', { name: 'prod' }, id);
    expect(await first.outcome()).toEqual({ state: 'failed', failure: response.json() });
  });

  it('is final: a request that was on its way changes nothing afterwards', async () => {
    const { faults, second, current, rollBack } = await twoCenters();
    let outcome: unknown;
    faults.push(async (send) => ((outcome = await second.outcome()), send()));
    expect((await rollBack()).json()).toMatchObject({ code: 'conflict' });
    expect([outcome, await current()]).toEqual([{ state: 'not-applied' }, 'mode: bad\n']);
  });

  it('is hidden from other users', async () => {
    const { first } = await twoCenters();
    const { app, catalogue } = first.center;
    const progress = { key: receiptKey('Ann', id), actions: [], hasWritten: false, isOver: false };
    await requestProgress.run(progress, () => catalogue.createEnv(ann, { name: 'dev' }));
    const stateFor = async (user: string) =>
      (await app.get(RequestOutcomeService).resolve(userWith(user), id)).state;
    expect([await stateFor('Bob'), await stateFor('Ann')]).toEqual(['not-applied', 'interrupted']);
  });

  it('is known after a login if it was sent without one, but its response is not', async () => {
    const { first, rollBack } = await twoCenters();
    await rollBack();
    const outcome = await first.center.app.get(RequestOutcomeService).resolve(userWith('root'), id);
    expect(outcome).toMatchObject({ state: 'interrupted', actions: [{ action: 'rolled-back' }] });
  });

  it('expires, and its lease does not break later requests', async () => {
    const { conclave, first, rollBack } = await twoCenters();
    const store = conclave.client();
    await rollBack();
    await conclave.expireLease((await store.leases.list())[0]);
    expect((await first.post('/envs', { name: 'dev' }, `${id}-2`)).statusCode).toBe(201);
    await conclave.advance('7m');
    expect((await store.kv.range('/conclave/requests/', { prefix: true })).entries).toEqual([]);
  });
});

describe('a write', () => {
  it('that a proxy repeats is not applied again', async () => {
    const { current, rollBack } = await twoCenters();
    await rollBack();
    expect([(await rollBack()).json().code, await current()]).toEqual(['unknown-outcome', 'mode: good\n']);
  });

  it('with a malformed ID is rejected', async () => {
    const { first } = await twoCenters();
    const response = await first.post('/envs', { name: 'dev' }, 'short');
    expect(response.json()).toMatchObject({ code: 'invalid', field: requestIdHeader });
  });

  it('does not claim that nothing was changed when the store fails after its first commit', async () => {
    const { faults, first } = await twoCenters();
    faults.push(
      (send) => send(),
      () => Promise.reject(new UnavailableError('no leader')),
    );
    expect((await first.post('/envs/prod/clone', { name: 'staging' })).json()).toEqual({
      code: 'unknown-outcome',
      message: expect.stringContaining('partly applied (audited: env-cloned)'),
    });
  });
});
