import * as currentSdk from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import {
  billing,
  connect,
  expectExit,
  instanceOf,
  patience,
  releaseFirst,
  startCenter,
  startStore,
} from '../e2e/cluster/shop-fixture.js';
import { centerOf } from '../e2e/cluster/upgrade-center.js';
import { SignInStage } from '../identity/sign-in-stage.js';
import { conclaveProgram, type MemberProcess } from '../members/member-process.js';
import { loadReleasedSdk, releasedProgram, releases } from '../members/released-program.js';
import { releaseRules } from './chapters/release-rules.js';
import { rollingUpgrade } from './chapters/rolling-upgrade.js';
import { story, switchWithCenter } from './story.js';

const commit = releases['0.2.0'];

async function subscribe(member: MemberProcess, sdk: typeof currentSdk, instanceId: string) {
  const client = connect(member, sdk, instanceOf(instanceId));
  const Pool = sdk.configClass<object>({
    name: 'Pool',
    namespace: 'billing',
    validate: (value) => ({ value }),
  });
  return { config: client.config, ref: await client.config.ref(Pool) };
}

story(commit, () => {
  rollingUpgrade(commit);
  releaseRules(commit);

  it('shows a failed handler and a reported crash in its center and CLI', async () => {
    const member = await startStore('conclave');
    const olderCenter = centerOf(await startCenter(member, releasedProgram(commit)));
    const center = centerOf(member);
    await releaseFirst(center, { pool: 1 });
    await subscribe(member, loadReleasedSdk(commit), 'old');
    const { config, ref } = await subscribe(member, currentSdk, 'new');
    config.onChange(ref, () => Promise.reject(new RangeError('too large')), { name: 'resize' });
    await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 2, unconfirmed: 1 });

    await center.editDraft(billing, { set: { pool: 2 } });
    const line = 'release shop/billing --wait 100% --timeout 2m';
    const output = await expectExit(4, releasedProgram(commit), member, line);
    expect(output).toContain('rejected  new: resize threw RangeError');

    const health = { state: 'unhealthy', reason: 'resize threw RangeError' };
    await expect
      .poll(() => olderCenter.instances('prod'), patience)
      .toMatchObject([
        { instance: 'new', state: 'unhealthy', health },
        { instance: 'old', state: 'up-to-date' },
      ]);
    // Its journal watches the prefix that has the mark of the audited failure.
    await expect
      .poll(async () => JSON.stringify(await olderCenter.activity('prod')), patience)
      .toContain('release-failed');
    expect(await olderCenter.instances('prod', 'shop', { missing: true })).toHaveLength(2);

    // The older center does not know the field `crashed`, and must not mistake the end for a clean stop.
    await config.close({ crashed: true });
    for (const each of [olderCenter, center])
      await expect
        .poll(() => each.instances('prod', 'shop', { missing: true }), patience)
        .toContainEqual(expect.objectContaining({ instance: 'new', state: 'missing' }));
  });

  it('keeps a sign-in restriction when its center edits the provider', async () => {
    const stage = new SignInStage();
    await stage.start('conclave');
    onTestFinished(() => stage.end());
    const { signIn } = stage.root;
    const { settings } = stage.provider;
    await signIn.configureProvider({ ...settings, allowedGroups: ['ops'] });
    await signIn.createRule({ ...stage.ci.rule('nightly'), workflow: '.github/workflows/a.yml' });
    await switchWithCenter(releasedProgram(commit), [stage.member]);
    await signIn.configureProvider({ ...settings, label: 'Edited' });
    expect((await signIn.settings()).rules).toHaveLength(1);
    await switchWithCenter(conclaveProgram, [stage.member]);
    expect((await signIn.settings()).provider).toMatchObject({ label: 'Edited', allowedGroups: ['ops'] });
  });
});
