import { type NamespaceName, type CreateRelease } from '@conclave/center-api';
import { expect, it } from 'vitest';
import {
  connect,
  enableAuthentication,
  env,
  expectExit,
  instanceOf,
  patience,
  startStore,
} from '../../e2e/cluster/shop-fixture.js';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { conclaveProgram } from '../../members/member-process.js';
import { loadReleasedSdk, releasedProgram } from '../../members/released-program.js';
import { switchWithCenter } from '../story.js';

const nameOf = (namespace: string): NamespaceName => ({ env, app: 'shop', namespace });
const selection = (namespace: string): Pick<CreateRelease, 'env' | 'documents'> => ({
  env,
  documents: [{ app: 'shop', namespace }],
});

export function releaseRules(commit: string): void {
  it('completes its rollout and requests after an upgrade, restores its releases, and serves its SDK and CLI', async () => {
    const previous = releasedProgram(commit);
    const member = await startStore('conclave', previous);
    const center = centerOf(member);
    await center.createEnv({ name: env });
    await center.createApp({ name: 'shop' });
    const namespaces = ['staged', 'overridden', 'pending'];
    for (const name of namespaces) {
      await center.createNamespace('shop', { name });
      await center.editDraft(nameOf(name), { set: { max: 1 } });
      await center.release(selection(name));
      await center.editDraft(nameOf(name), { set: { max: 2 } });
    }
    const { root, bob } = await enableAuthentication(member);
    await root.lifecycle.changeEnv(env, { enforcePreflight: true });
    await root.approvals.setProtected(env, true);

    const sdk = loadReleasedSdk(commit);
    const old = connect(member, sdk, { ...instanceOf('old'), auth: { username: 'root', password } });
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

    await switchWithCenter(conclaveProgram, [member]);
    const check = () => root.release({ ...selection('pending'), dryRun: true });
    await expect.poll(async () => (await check()).preflight?.state, patience).toBe('passed');
    expect(await root.rollouts.promote(rollout)).toMatchObject({ state: 'promoted' });
    await root.approvals.apply(overridden);
    await bob.approvals.approve(pending);
    const pipeline = (line: string, code = 0) =>
      expectExit(code, previous, member, `${line} --user root:${password}`);
    await pipeline('release shop/pending --wait 100% --rollback-on-failure --bake 100ms');
    await expect.poll(running, patience).toBe('222');
    await pipeline('set shop/pending max=seven');
    await pipeline('release shop/pending', 5);
    await pipeline('rollback shop/pending --wait 100%');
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
    await switchWithCenter(previous, [member]);
    expect(await bob.approvals.list(env)).toMatchObject({ isProtected: true, unapproved: [] });
    await pipeline('rollback shop/staged');
    await expect.poll(running, patience).toBe('221');
  });
}
