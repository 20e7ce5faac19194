import { expect, it, onTestFinished } from 'vitest';
import { Retries } from '../retries.js';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function verdictStories(ui: ProductionConsole): void {
  it('rolls a failed release back by default, shows the evidence, and needs a reason for a bypass', async () => {
    const { fixture } = ui;
    const { team, edit, release } = await addBilling(fixture, 'ledger');
    await release({ 'retry.max': 3 });
    const deployment = await fixture.deploy('dev', 'ledger');
    for (const instanceId of ['pod-1', 'pod-2', 'pod-3']) {
      const { config } = fixture.instance(deployment, { config: { instanceId }, onWarning: () => undefined });
      const ref = await config.ref(Retries);
      if (instanceId !== 'pod-1') continue;
      config.onChange(ref, ({ current }) => {
        if (current.max === 7) throw new RangeError('too many');
      });
    }
    await expect.poll(() => team.viewer.instances('dev', 'ledger')).toHaveLength(3);
    const compose = async (max: number): Promise<void> => {
      await edit({ 'retry.max': max });
      await ui.openAs('ledger-releaser', '/dev/ledger/billing');
      await ui.role('row', /retry\.max.*at once/).waitFor();
      await ui.role('link', 'Release 1 change').click();
      await ui.region('Changes').getByText('applies at once').waitFor();
      await ui.text('This is the default in dev.').waitFor();
    };

    const { root } = fixture;
    onTestFinished(async () => void (await root.changeEnvPolicy('dev', { rollbackOnFailure: false })));
    await ui.openAs('root', '/-/environments');
    await ui.role('region', 'dev').getByLabel('Roll back failed releases').click();
    await expect
      .poll(() => root.envPolicy('dev'))
      .toEqual({ rollbackOnFailure: true, pauseOnWorseRequests: true });

    await compose(7);
    await ui.button(/Release to/).click();
    const result = ui.region('Result');
    await expect
      .poll(() => ui.page.locator('main').innerText())
      .toMatch(
        /Release 2 of billing.*- 3\s+\+ 7.*rolled back automatically.*Release 3 is current.*Failed on 1: pod-1.*RangeError.*3 of 3 applied/s,
      );
    expect(await ui.button('Roll back').count()).toBe(0);
    await ui.expectAccessible();
    await ui.open('/dev/ledger');
    await ui.text('Rollback to release 1').waitFor();
    expect(await ui.button('Roll back').count()).toBe(0);

    await compose(5);
    await ui.field('Roll back on failure').uncheck();
    expect(await ui.button(/Release to/).isDisabled()).toBe(true);
    await ui.field('Why must it stay').fill('the schema has changed');
    await ui.button(/Release to/).click();
    await result.getByText('No errors seen: 1 change handler').waitFor();
    await ui.role('link', 'pod-1').last().click();
    const instance = ui.role('complementary', 'pod-1');
    await instance.getByText('1 change handler succeeded').waitFor();
    expect(await instance.innerText()).not.toMatch(/no errors/i);
    await ui.open('/dev/ledger/billing?view=history&release=%222%22');
    await result.getByText('Failed and rolled back').waitFor();
    await ui.role('link', /^2 retry\.max/).waitFor();
    await ui.button('Roll back to this release').click();
    await ui.dialog.getByText('Release 2 of ledger/billing was rolled back by release 3').waitFor();
    await ui.button('Cancel').click();
    await ui.open('/dev');
    await ui.text('Skipped the automatic rollback for ledger/billing').waitFor();
  });
}
