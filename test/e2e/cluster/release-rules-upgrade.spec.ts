import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { CenterClient } from '@conclave/center-api';
import type * as Sdk from '@conclave/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import {
  hasRelease,
  latestRelease,
  release020,
  releasedProgram,
  releasedSdk,
} from '../../members/released-program.js';

const password = 'first password';
const env = 'prod';
const patience = { timeout: 90_000 };
const nameOf = (namespace: string) => ({ env, app: 'shop', namespace });
const selection = (namespace: string) => ({ env, documents: [{ app: 'shop', namespace }] });

const commits = [...(process.env['CONCLAVE_FULL'] === '1' ? ['63fc425', release020] : []), latestRelease];

describe.runIf(commits.every(hasRelease)).each(commits)('after an upgrade from %s', (previousCommit) => {
  it(
    'its rollout and requests complete, its releases can be restored, and its SDK and CLI keep working',
    { timeout: 600_000 },
    async () => {
      const member = await MemberProcess.create('conclave');
      onTestFinished(() => member.remove());
      member.program = releasedProgram(previousCommit);
      await member.startWithCenter();
      const [root, bob] = ['root', 'bob'].map(
        (name) =>
          new CenterClient({ url: member.url, author: { kind: 'person', name }, user: { name, password } }),
      ) as [CenterClient, CenterClient];
      await root.createEnv({ name: env });
      await root.createApp({ name: 'shop' });
      const namespaces = ['staged', 'overridden', 'pending'];
      for (const name of namespaces) {
        await root.createNamespace('shop', { name });
        await root.editDraft(nameOf(name), { set: { max: 1 } });
        await root.release(selection(name));
        await root.editDraft(nameOf(name), { set: { max: 2 } });
      }
      await root.createAdministrator({ password });
      await root.enableAuthentication({ mayShutOut: 10 });
      await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
      await root.lifecycle.changeEnv(env, { enforcePreflight: true });
      await root.approvals.setProtected(env, true);

      const sdk = (await import(releasedSdk(previousCommit))) as typeof Sdk;
      const old = sdk.createClient({
        endpoints: [member.address],
        auth: { username: 'root', password },
        onWarning: () => undefined,
        config: { app: 'shop', env, cache: false, environment: {} },
      });
      onTestFinished(() => old.close());
      const validate = ({ max }: Record<string, unknown>) =>
        typeof max === 'number' ? { value: { max } } : { violations: ['max: must be a number'] };
      const refs = await Promise.all(
        namespaces.map((namespace) =>
          old.config.ref(sdk.configClass<{ max: number }>({ name: 'Limit', namespace, validate })),
        ),
      );
      const running = () => refs.map(({ value }) => value.max).join('');
      await expect.poll(async () => (await root.instances(env))[0]?.namespaces.length, patience).toBe(3);

      const requested = async (attempt: Promise<unknown>) => ({
        env,
        id: await attempt.then(String, ({ approval }: { approval: string }) => approval),
      });
      const plan = { steps: ['100%'], bakeMs: 1_000, manual: true };
      const staged = await requested(root.rollouts.start({ ...selection('staged'), plan }));
      const overridden = await requested(
        root.release({ ...selection('overridden'), preflight: { override: 'urgent' } }),
      );
      const pending = await requested(root.release(selection('pending')));
      for (const request of [staged, overridden]) await bob.approvals.approve(request);
      const rollout = await root.rollouts.start({ ...selection('staged'), plan });
      await expect.poll(async () => (await root.rollouts.get(rollout)).state, patience).toBe('waiting');

      await member.stop();
      member.program = conclaveProgram;
      await member.startWithCenter();
      const check = () => root.release({ ...selection('pending'), dryRun: true });
      await expect.poll(async () => (await check()).preflight?.state, patience).toBe('passed');
      expect(await root.rollouts.promote(rollout)).toMatchObject({ state: 'promoted' });
      await root.approvals.apply(overridden);
      await bob.approvals.approve(pending);
      const pipeline = (...words: string[]) =>
        promisify(execFile)(process.execPath, [
          ...[releasedProgram(previousCommit), 'config', ...words],
          ...['--env', env, '--center', member.url, '--user', `root:${password}`],
        ]);
      await pipeline('release', 'shop/pending', '--wait', '100%', '--rollback-on-failure');
      await expect.poll(running, patience).toBe('222');
      await pipeline('set', 'shop/pending', 'max=seven');
      await expect(pipeline('release', 'shop/pending')).rejects.toMatchObject({ code: 5 });
      await pipeline('rollback', 'shop/pending', '--wait', '100%');
      await expect.poll(running, patience).toBe('221');

      const shop = { env, app: 'shop' };
      const firsts = (await bob.incidents.timeline(shop)).rows.filter(
        (row) => row.kind === 'release' && row.releases[0].release === '1',
      );
      expect(firsts).toHaveLength(3);
      await root.approvals.setProtected(env, true, { allowsEmergency: true });
      await bob.incidents.restore({ ...shop, at: firsts[0].at, emergency: 'an outage' });
      await expect.poll(running, patience).toBe('111');

      // The earlier release reads the rows of a restore, and can undo it.
      await member.stop();
      member.program = releasedProgram(previousCommit);
      await member.startWithCenter();
      expect(await bob.approvals.list(env)).toMatchObject({ isProtected: true, unapproved: [] });
      await pipeline('rollback', 'shop/staged');
      await expect.poll(running, patience).toBe('221');
    },
  );
});
