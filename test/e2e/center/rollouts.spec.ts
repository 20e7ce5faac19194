import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CenterClient, type Rollout } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { useFixture } from '../../behavior/behavior-fixture.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { quickTargets } from '../../members/targets.js';
import { Retries } from './retries.js';

const author = { kind: 'person', name: 'Ann' } as const;
const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const documents = [{ app: 'shop', namespace: 'billing' }];
const patience = { timeout: 60_000 };
/** A valid value with which the application does not work. */
const harmful = 9;

/** Releases `retry.max: 3`, and starts three instances. Returns a function that reads their values. */
async function startFleet(center: CenterClient, connect: (config: { app: string }) => ConclaveClient) {
  await center.createEnv({ name: 'prod', isProduction: false });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: 'billing' });
  await center.editDraft(billing, { set: { 'retry.max': 3 } });
  await center.release({ env: 'prod', documents });
  const refs = await Promise.all(
    ['a', 'a', 'b'].map(async (zone, at) => {
      const options = {
        app: 'shop',
        env: 'prod',
        instanceId: `pod-${at + 1}`,
        labels: { zone },
        cache: false,
        environment: {},
      };
      const { config } = connect(options);
      const ref = await config.ref(Retries);
      config.addHealthCheck(() => ref.value.max !== harmful);
      return ref;
    }),
  );
  const preview = () => center.rollouts.preview({ env: 'prod', documents, plan: { steps: ['1'] } });
  await expect.poll(preview, patience).toMatchObject({ eligible: 3, unchecked: 0 });
  return () => refs.map(({ value }) => value.max);
}

describe.each(quickTargets)('rollout commands on %s', (kind) => {
  const fixture = useFixture({ kind });
  const run = (command: string, code = 0) => fixture.run(`config ${command} --env prod`, code);

  it('promote a healthy change, and control a gray release', { timeout: 240_000 }, async () => {
    const center = fixture.api;
    const values = await startFleet(center, (config) => fixture.client({ config }));
    await center.editDraft(billing, { set: { 'retry.max': 4 } });
    expect(await run('release shop/billing --rollout 50%,10%', 2)).toContain('ascending order');
    // Of the default steps, 10% adds no instance.
    const output = await run('release shop/billing --rollout --bake 1s --wait');
    expect(output).toMatch(
      /step 2 \(100%\): 3 instances, adds pod-2, pod-3\npromoted\nrequests of shop: not exercised.*\n.*1 health check\nreleased .* as release 2/,
    );
    expect(output).toContain('preflight: passed');

    await center.editDraft(billing, { set: { 'retry.max': 5 } });
    expect(await run('release shop/billing --gray 100% --label zone=b')).toContain('rollout promote');
    await expect.poll(values, patience).toEqual([4, 4, 5]);
    const canaries = async (): Promise<string[]> =>
      (await run('instances')).split('\n').filter((line) => line.includes('canary of rollout'));
    // An instance reports a value after it has applied it.
    await expect.poll(canaries, patience).toEqual([expect.stringMatching(/^pod-3 .* billing draft \(/)]);
    expect(await run('rollout status shop/billing --wait --timeout 1s', 1)).toContain('has not ended');
    expect(await run('rollout abort shop/billing')).toContain('requested by Ann');
    expect(await run('rollout status shop/billing --wait', 5)).toContain('in the draft again');
    expect(await run('rollout status shop/billing')).toContain('~ retry.max  4 → 5');
    await expect.poll(values, patience).toEqual([4, 4, 4]);

    const { stdout } = await fixture.config(
      ...'release shop/billing --gray 1 --output json --env prod'.split(' '),
    );
    const started = JSON.parse(stdout.toString()) as Rollout;
    expect(started.preflight?.state).toBe('passed');
    await center.editDraft(billing, { set: { 'retry.max': 6 } });
    const warning = `warning: rollout ${started.id} of shop/billing is in progress`;
    expect(await run('rollback shop/billing --dry-run')).toContain(warning);
    expect(await run('release shop/billing')).toContain(warning);
    await expect.poll(() => center.rollouts.get(started), patience).toMatchObject({ state: 'aborted' });
    expect(await run('rollback shop/billing')).not.toContain('warning: rollout');
  });
});

describe.skipIf(process.platform !== 'linux')('a rollout whose driving member is killed', () => {
  it('continues on a center that never got a request', { timeout: 240_000 }, async () => {
    const cluster = await MemberCluster.create('conclave', 3);
    onTestFinished(() => cluster.remove());
    await cluster.start();
    const connect = (config?: { app: string }): ConclaveClient => {
      const client = createClient({ endpoints: cluster.addresses.split(','), config });
      onTestFinished(() => client.close({ drain: '1s' }));
      return client;
    };
    const { kv, elections } = connect();
    const center = new CenterClient({ url: cluster.urls[0]!, author });
    await cluster.members[0]!.waitForCenter();
    // Before any instance reports, because that also starts the leader's center.
    const hasCenter = cluster.members.map(({ dataDirectory }) =>
      existsSync(join(dataDirectory, 'center', 'run')),
    );
    expect(hasCenter).toEqual([true, false, false]);
    const values = await startFleet(center, connect);

    await center.editDraft(billing, { set: { 'retry.max': 4 } });
    const plan = { steps: ['1', '100%'], bakeMs: 10_000 };
    const { id } = await center.rollouts.start({ env: 'prod', documents, plan });
    const election = elections.election('/conclave/drivers/rollouts', { raw: true });
    await expect.poll(() => election.leader(), patience).not.toBeNull();
    const driverPid = (await election.leader())!.text.split(':').at(-1);
    const parent = /^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${driverPid}/status`, 'utf8'))?.[1];
    await cluster.members.find(({ pid }) => String(pid) === parent)!.stop('SIGKILL');

    const row = () => kv.get(`/conclave/rollouts/prod/${id}`).then((entry) => entry?.text, String);
    await expect.poll(row, patience).toContain('"hold":');
    expect(values()).toEqual([4, 3, 3]);
    // The hold and the bakes take 50 s. Otherwise the new driver only has to clean up after the gray row is deleted.
    const isFull = process.env['CONCLAVE_FULL'] === '1';
    if (!isFull) await kv.delete('/conclave/config/prod/shop/billing/gray/', { prefix: true });
    const result = async () => (await kv.get(`/conclave/rollout-results/prod/${id}`))?.text ?? '';
    await expect.poll(result, { timeout: 150_000 }).toContain(isFull ? '"promoted"' : '"superseded"');
    await expect.poll(values, patience).toEqual(isFull ? [4, 4, 4] : [3, 3, 3]);
  });
});
