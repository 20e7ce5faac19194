import { CenterClient } from '@conclave/center-api';
import { type createClient } from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasRelease, releasedProgram, releasedSdk } from '../../members/released-program.js';
import { CenterFixture } from '../center/center-fixture.js';
import { CenterProcess } from '../center/center-process.js';

const previousCommit = '6c23ad2';
const author = { kind: 'person', name: 'Ann' } as const;
const env = 'prod';
const documents = ['billing', 'limits'].map((namespace) => ({ app: 'shop', namespace }));
const billing = { env, ...documents[0]! };
const patience = { timeout: 60_000 };

describe.skipIf(!hasRelease(previousCommit))(
  `a rollout next to the center and SDK of ${previousCommit}`,
  () => {
    it(
      'survives their trials, ends with their release, and promotes with their reports',
      { timeout: 600_000 },
      async () => {
        const program = releasedProgram(previousCommit);
        const fixture = await CenterFixture.start('conclave');
        onTestFinished(() => fixture.end());
        const process = await CenterProcess.start(fixture.member.address, [], program);
        onTestFinished(() => process.end());
        const center = new CenterClient({ url: fixture.url, author });
        const oldCenter = new CenterClient({ url: process.url, author });
        await center.createEnv({ name: env });
        await center.createApp({ name: 'shop' });
        const edit = (version: number) =>
          Promise.all(documents.map((each) => center.editDraft({ env, ...each }, { set: { version } })));
        for (const { namespace: name } of documents) await center.createNamespace('shop', { name });
        await edit(1);
        await center.release({ env, documents });

        const oldSdk = (await import(releasedSdk(previousCommit))) as { createClient: typeof createClient };
        const config = { app: 'shop', env, cache: false, environment: {} } as const;
        const old = oldSdk.createClient({
          endpoints: [fixture.member.address],
          config: { ...config, instanceId: 'a-old' },
        });
        onTestFinished(() => old.close());
        const versions: unknown[] = [];
        for (const [at, client] of [
          old,
          fixture.client({ config: { ...config, instanceId: 'b-new' } }),
        ].entries()) {
          for (const [index, { namespace }] of documents.entries())
            client.config
              .document$(namespace)
              .subscribe(({ tree }) => (versions[2 * at + index] = tree['version']));
        }
        const running = (): string => versions.join('');
        await expect.poll(async () => (await center.instances(env)).length, patience).toBe(2);

        await edit(2);
        const gray = await center.rollouts.start({ env, documents, plan: { steps: ['1'], manual: true } });
        await expect.poll(running, patience).toBe('1122');
        await oldCenter.editDraft(billing, { set: { version: 3 } });
        const trial = await oldCenter.tryOn({
          env,
          app: 'shop',
          instance: 'a-old',
          documents: [documents[0]!],
        });
        await expect.poll(running, patience).toBe('3122');
        await oldCenter.takeBack(trial);
        await expect.poll(running, patience).toBe('1122');
        expect(await center.rollouts.get(gray)).toMatchObject({ state: 'running' });

        await oldCenter.release({ env, documents: [documents[0]!] });
        await expect.poll(running, patience).toBe('3131');
        await expect
          .poll(() => center.rollouts.get(gray), patience)
          .toMatchObject({ reason: { code: 'superseded' } });

        await edit(4);
        const staged = await center.rollouts.start({
          env,
          documents,
          plan: { steps: ['100%'], bakeMs: 1_000 },
        });
        await expect
          .poll(() => center.rollouts.get(staged), patience)
          .toMatchObject({ state: 'promoted', selected: 2 });
        expect(running()).toBe('4444');
      },
    );
  },
);
