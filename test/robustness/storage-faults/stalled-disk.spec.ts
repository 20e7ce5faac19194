import { type ConclaveClient, type Entry } from '@conclave/client';
import { BehaviorSubject } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebhookReceiver } from '../../../apps/center/src/testing/webhook-receiver.js';
import { type MemberProcess } from '../../members/member-process.js';
import { MainConfig } from '../../production/example-config.js';
import { httpsFetch } from '../../production/https-fetch.js';
import { type Deployment, ProductionFixture } from '../../production/production-fixture.js';
import { canInject, injectIntoSyncs } from './tracer.js';

const patiently = { timeout: 60_000, interval: 200 };

describe.skipIf(!canInject())('a member of a secured cluster whose disk stalls', () => {
  let fixture: ProductionFixture;
  let deployment: Deployment;
  let receiver: WebhookReceiver;

  beforeAll(async () => {
    fixture = await ProductionFixture.start();
    deployment = await fixture.deploy('dev', 'shop');
    // A webhook gives the centers an elected job.
    receiver = await WebhookReceiver.start();
    await fixture.root.webhooks.create({ name: 'all', url: receiver.url });
    await Promise.all(fixture.cluster.urls.map((url) => fixture.center('root', url).cluster()));
  });

  afterAll(async () => {
    await fixture?.end();
    receiver?.close();
  });

  /** A client that is connected to this member, and knows the others. */
  async function clientAt({ url }: MemberProcess): Promise<ConclaveClient> {
    const endpoints = new BehaviorSubject<readonly string[]>([url]);
    const client = fixture.instance(deployment, { endpoints, onWarning: () => undefined });
    await client.ready();
    endpoints.next(fixture.cluster.urls);
    return client;
  }

  async function get({ url }: MemberProcess, path: string): Promise<string> {
    const response = await httpsFetch({ ca: Buffer.from(fixture.cluster.credentials.ca) })(url + path);
    return `${response.status} ${await response.text()}`;
  }

  async function expectReported(sick: MemberProcess, sound: MemberProcess): Promise<void> {
    const text = `member ${sick.name} is out of service (stalled)`;
    expect(sick.output).toContain(text);
    expect(await get(sick, '/health')).toContain(text);
    expect(await get(sick, '/livez')).toBe('200 ok\n');
    expect(await get(sick, '/metrics')).toContain('conclave_server_out_of_service{cause="stalled"} 1');
    const { code, stdout, stderr } = await fixture.cli('root', 'status', '--cluster');
    expect(code).toBe(0);
    expect(stdout.toString()).toContain(text);
    expect(stdout + stderr).not.toContain('quorum');
    await expect
      .poll(async () => (await fixture.center('root', sound.url).cluster()).problems, patiently)
      .toContainEqual({ kind: 'out-of-service', member: sick.name, cause: 'stalled' });
  }

  it.each([
    ['leader', 4],
    ['follower', 5],
  ])('sends its idle clients away, is reported, and returns: the %s', async (role, maxRetries) => {
    const { members } = fixture.cluster;
    const chosen = (await fixture.root.cluster()).members.findLast((member) => member.role === role);
    const sick = members.find(({ name }) => name === chosen?.name)!;
    const sound = members.find((member) => member !== sick)!;
    const center = fixture.center('root', sound.url);
    const main = { app: 'shop', namespace: 'main' };
    await center.editDraft({ env: 'dev', ...main }, { set: { 'retry.max': maxRetries } });
    const idle = await clientAt(sick);
    const config = await idle.config.ref(MainConfig);
    const kept = await idle.locks.mutex(`kept-${role}`).acquire();
    const mutex = (await clientAt(sound)).locks.mutex(role);
    const held = await mutex.acquire();
    const turn = idle.locks.mutex(role).acquire({ wait: 'forever' });
    await expect.poll(() => mutex.queue(), patiently).toHaveLength(2);
    const { kv, leases } = fixture.client({ endpoints: [sound.url] });
    const candidates = async (): Promise<readonly Entry[]> =>
      (await kv.range('/conclave/drivers/webhooks/', { prefix: true })).entries;
    await expect.poll(candidates, patiently).toHaveLength(3);
    // The test renews the candidates' leases too, so only a revocation can remove a candidate.
    await Promise.all((await candidates()).map(({ lease }) => leases.adopt(lease)));

    const resume = await injectIntoSyncs(sick.pid, 'delay_enter=600s');
    onTestFinished(resume);
    await held.release();
    await turn;
    await center.release({ env: 'dev', documents: [main] });
    await expect.poll(() => config.value.maxRetries, patiently).toBe(maxRetries);
    await expect.poll(() => sick.output, patiently).toContain('out of service');
    // Its center gives up the job, without waiting for the lease to expire.
    await expect.poll(candidates, patiently).toHaveLength(2);
    await expectReported(sick, sound);
    expect(kept.isHeld()).toBe(true);

    await resume();
    await expect.poll(() => get(sick, '/readyz'), patiently).toBe('200 ok\n');
    await expect
      .poll(() => fixture.center('root', sick.url).progress({ env: 'dev', ...main }), patiently)
      .toBeDefined();
  });
});
