import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasProgram, MemberProcess } from '../../members/member-process.js';
import { hasRelease, releasedProgram, releasedSdk } from '../../members/released-program.js';
import { CenterProcess } from '../center/center-process.js';

const previousCommit = '63fc425';
const author = { kind: 'person', name: 'Ann' } as const;
const env = 'prod';
const documents = [{ app: 'shop', namespace: 'billing' }];
const patience = { timeout: 120_000, interval: 250 };

describe.runIf(process.env['CONCLAVE_FULL'] === '1' && hasRelease(previousCommit) && hasProgram('etcd'))(
  `a cohort in shards on etcd, next to the center and SDK of ${previousCommit}`,
  () => {
    it('is continued by either center, and includes both SDKs', { timeout: 1_200_000 }, async () => {
      const oldSdk = (await import(releasedSdk(previousCommit))) as { createClient: typeof createClient };
      const member = await MemberProcess.create('etcd');
      await member.start();
      onTestFinished(() => member.remove());
      let running = await CenterProcess.start(member.address);
      onTestFinished(() => running.end());
      const center = () => new CenterClient({ url: running.url, author });
      const switchTo = async (program?: string) => {
        await running.end();
        running = await CenterProcess.start(member.address, [], program);
      };
      await center().createEnv({ name: env });
      await center().createApp({ name: 'shop' });
      await center().createNamespace('shop', { name: 'billing' });
      await center().editDraft({ env, ...documents[0] }, { set: { version: 1 } });
      await center().release({ env, documents });
      const seen = Array.from({ length: 60 }, (): unknown[] => []);
      const [store] = seen.map((versions, at) => {
        const config = { app: 'shop', env, instanceId: `pod-${at}`, cache: false, environment: {} } as const;
        const client = (at % 10 === 1 ? oldSdk.createClient : createClient)({
          endpoints: [member.address],
          config,
        });
        onTestFinished(() => client.close());
        client.config.document$('billing').subscribe(({ tree: { version } }) => {
          if (versions.at(-1) !== version) versions.push(version);
        });
        return client;
      });
      const canaries = () => seen.filter((versions) => versions.at(-1) === 2).length;
      const shards = async () =>
        (await store.kv.range('/conclave/config/prod/shop/_center/cohorts/', { prefix: true })).entries
          .length;
      await expect.poll(async () => (await center().instances(env)).length, patience).toBe(60);

      await center().editDraft({ env, ...documents[0] }, { set: { version: 2 } });
      const plan = { steps: ['20', '40', '100%'], bakeMs: 5_000 };
      const rollout = await center().rollouts.start({ env, documents, plan });
      await expect.poll(canaries, patience).toBe(20);
      expect(await shards()).toBeGreaterThan(0);
      await switchTo(releasedProgram(previousCommit));
      await expect.poll(canaries, patience).toBe(40);
      await switchTo();
      await expect
        .poll(() => center().rollouts.get(rollout), patience)
        .toMatchObject({ state: 'promoted', selected: 60 });
      expect(new Set(seen.map(String))).toEqual(new Set(['1,2']));
      await expect.poll(shards, patience).toBe(0);
    });
  },
);
