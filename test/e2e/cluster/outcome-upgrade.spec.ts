import { CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { MemberProcess } from '../../members/member-process.js';
import { hasRelease, releasedProgram, releasedSdk } from '../../members/released-program.js';
import { CenterProcess } from '../center/center-process.js';
import { runCommand } from '../server/command.js';

const previousCommit = '26d3cb7';
const author = { kind: 'person', name: 'Ann' } as const;
const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const patience = { timeout: 60_000 };

async function startInstance(sdk: typeof currentSdk, address: string, instanceId: string) {
  const config = { app: 'shop', env: 'prod', instanceId, cache: false, environment: {} } as const;
  const client = sdk.createClient({ endpoints: [address], config, onWarning: () => undefined });
  onTestFinished(() => client.close());
  const Pool = sdk.configClass<object>({
    name: 'Pool',
    namespace: 'billing',
    validate: (value) => ({ value }),
  });
  return { config: client.config, ref: await client.config.ref(Pool) };
}

it.runIf(hasRelease(previousCommit))(
  `shows a failed handler and a reported crash to the center and the CLI of ${previousCommit}`,
  { timeout: 400_000 },
  async () => {
    const member = await MemberProcess.create('conclave');
    onTestFinished(() => member.remove());
    await member.startWithCenter();
    const older = await CenterProcess.start(member.address, [], releasedProgram(previousCommit));
    onTestFinished(() => older.end());
    const center = new CenterClient({ url: member.url, author });
    await center.createEnv({ name: 'prod' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    await center.editDraft(billing, { set: { pool: 1 } });
    await center.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }] });
    await startInstance(
      (await import(releasedSdk(previousCommit))) as typeof currentSdk,
      member.address,
      'old',
    );
    const { config, ref } = await startInstance(currentSdk, member.address, 'new');
    config.onChange(ref, () => Promise.reject(new RangeError('too large')), { name: 'resize' });
    await expect.poll(() => center.progress(billing), patience).toMatchObject({ applied: 2, unconfirmed: 1 });

    await center.editDraft(billing, { set: { pool: 2 } });
    const words = 'config release shop/billing --env prod --wait 100% --timeout 2m'.split(' ');
    const environment = { CONCLAVE_CENTER_URL: member.url, CONCLAVE_AUTHOR: 'Ann' };
    const { code, stdout } = await runCommand(process.execPath, [releasedProgram(previousCommit), ...words], {
      environment,
    });
    expect([code, stdout.toString()]).toEqual([
      4,
      expect.stringContaining('rejected  new: resize threw RangeError'),
    ]);

    const olderCenter = new CenterClient({ url: older.url, author });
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
  },
);
