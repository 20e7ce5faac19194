import { CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import {
  billing,
  connect,
  documents,
  env,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startStore,
} from '../e2e/cluster/shop-fixture.js';
import { centerOf } from '../e2e/cluster/upgrade-center.js';
import { consoleClient } from '../identity/console-client.js';
import { password, SignInStage } from '../identity/sign-in-stage.js';
import { conclaveProgram, hasProgram } from '../members/member-process.js';
import { loadReleasedSdk, releasedProgram, releases } from '../members/released-program.js';
import { releaseRules } from './chapters/release-rules.js';
import { tokenRehash } from './chapters/token-rehash.js';
import { webhookVersions } from './chapters/webhook-versions.js';
import { story } from './story.js';

const commit = releases['0.1.0-third'];

story(commit, () => {
  tokenRehash(commit);
  releaseRules(commit);
  webhookVersions(commit);

  it.runIf(hasProgram('etcd'))('continues a cohort in shards on etcd, which includes both SDKs', async () => {
    const oldSdk = loadReleasedSdk(commit);
    const member = await startStore('etcd');
    let running = await startCenter(member);
    const center = () => centerOf(running);
    const replaceCenter = async (program: string) => {
      await running.end();
      running = await startCenter(member, program);
    };
    await releaseFirst(center(), { version: 1 });
    const seen = Array.from({ length: 60 }, (): unknown[] => []);
    const [store] = seen.map((versions, at) => {
      const client = connect(member, at % 10 === 1 ? oldSdk : currentSdk, instanceOf(`pod-${at}`));
      client.config.document$('billing').subscribe(({ tree: { version } }) => {
        if (versions.at(-1) !== version) versions.push(version);
      });
      return client;
    });
    const canaries = () => seen.filter((versions) => versions.at(-1) === 2).length;
    const shards = async () =>
      (await store.kv.range('/conclave/config/prod/shop/_center/cohorts/', { prefix: true })).entries.length;
    await expect.poll(async () => (await center().instances(env)).length, patience).toBe(60);

    await center().editDraft(billing, { set: { version: 2 } });
    const plan = { steps: ['20', '40', '100%'], bakeMs: 5_000 };
    const rollout = await center().rollouts.start({ env, documents, plan });
    await expect.poll(canaries, patience).toBe(20);
    expect(await shards()).toBeGreaterThan(0);
    await replaceCenter(releasedProgram(commit));
    await expect.poll(canaries, patience).toBe(40);
    await replaceCenter(conclaveProgram);
    await expect
      .poll(() => center().rollouts.get(rollout), patience)
      .toMatchObject({ state: 'promoted', selected: 60 });
    expect(new Set(seen.map(String))).toEqual(new Set(['1,2']));
    await expect.poll(shards, patience).toBe(0);
  });

  it("shares password sessions and a pipeline's rows, but no session whose limits it would ignore", async () => {
    const name = { ...billing, env: 'dev' };
    const stage = new SignInStage();
    await stage.start('conclave');
    onTestFinished(() => stage.end());
    const { root, ci } = stage;
    await root.createNamespace('shop', { name: 'billing' });
    await root.signIn.createRule(ci.rule('shop'));
    await root.users.grantRole('pipeline:shop', 'config:releaser:*/shop/*');
    const { token } = await stage.with().sessions.logInPipeline({ idToken: ci.token() });
    const pipeline = stage.with(token);
    await pipeline.editDraft(name, { set: { max: 1 } });
    await pipeline.release({ env: 'dev', documents });
    await pipeline.editDraft(name, { set: { max: 2 } });

    const flags = ['--login', `--user=root:${password}`];
    const old = await startCenter(stage.member, releasedProgram(commit), flags);
    let url = old.url;
    const browser = consoleClient('', (path, init) => fetch(url + (path as string), init));
    await browser.logIn({ name: 'root', password });
    await browser.release({ env: 'dev', documents });
    expect(await browser.releases(name)).toMatchObject([
      { release: '2' },
      { releasedBy: { name: 'pipeline:shop' } },
    ]);
    url = stage.url;
    expect((await browser.session()).user).toBe('root');

    const asCookie: typeof fetch = (target) =>
      fetch(target, { headers: { cookie: `conclave-session=${token}` } });
    const userAt = async (at: string) =>
      (await new CenterClient({ url: at, fetch: asCookie }).session()).user;
    expect([await userAt(stage.url), await userAt(old.url)]).toEqual(['pipeline:shop', undefined]);
  });
});
