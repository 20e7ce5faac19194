import { configClass } from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function preflightStories(ui: ProductionConsole): void {
  it('shows the preflight message under the cell, and blocks a release or an undo until a reason is given', async () => {
    const { page, fixture } = ui;
    const Numeric = configClass<{ max: number }>({
      name: 'Retries',
      namespace: 'billing',
      properties: { max: { path: 'retry.max' } },
      validate: ({ max }) =>
        typeof max === 'number'
          ? { value: { max } }
          : { violations: [`retry.max: must be a number, is ${JSON.stringify(max)}`] },
    });
    const { team, name, edit, release } = await addBilling(fixture, 'tax');
    await release({ 'retry.max': 3 });
    const client = fixture.instance(await fixture.deploy('dev', 'tax'), { onWarning: () => undefined });
    await client.config.ref(Numeric);
    await expect.poll(() => team.viewer.instances('dev', 'tax')).toHaveLength(1);
    await edit({ 'retry.max': 'eight' });
    await ui.openAs('tax-releaser', '/dev/tax/billing');
    await ui.role('cell').getByText('must be a number, is "eight"').waitFor();
    await ui.role('link', /Release 1 change/).click();
    await ui.role('region', 'Preflight').getByText('is "eight"').waitFor();
    expect(await ui.button(/Release to/).isDisabled()).toBe(true);
    await ui.expectAccessible();
    await ui.field('Reason for overriding preflight').fill('v2 needs it');
    await ui.button(/Release to/).click();
    await page.waitForURL(/released\/\d+$/);
    expect((await team.viewer.namespace(name)).current?.content).toMatch(/max: eight$/m);
    await ui.open('/dev');
    await ui.text('Overrode preflight for tax / billing').waitFor();

    await release({ 'retry.max': 4 });
    await expect.poll(() => team.viewer.instances('dev', 'tax')).toMatchObject([{ state: 'up-to-date' }]);
    const { lifecycle } = fixture.center('root');
    await lifecycle.changeEnv('dev', { enforcePreflight: true });
    onTestFinished(async () => void (await lifecycle.changeEnv('dev', { enforcePreflight: false })));
    ui.expectErrors(/status of 400/);
    await ui.open('/dev/tax/billing/released');
    await ui.button('Roll back').click();
    await ui.region('Changes').getByText('+ eight').waitFor();
    expect(await ui.button('Roll back anyway').isDisabled()).toBe(true);
    await ui.field('Reason for overriding preflight').fill('v2 is back');
    await ui.button('Roll back anyway').click();
    await ui.text('Release 4 of billing').waitFor();
  });

  it('blocks a draft that has crashed an instance, and sends it to no other until a user checks again', async () => {
    const { page, fixture } = ui;
    const { team, edit, release } = await addBilling(fixture, 'wiki');
    await release({ 'retry.max': 3 });
    const deployment = await fixture.deploy('dev', 'wiki');
    let checks = 0;
    for (const instanceId of ['pod-1', 'pod-2']) {
      const client = fixture.instance(deployment, { config: { instanceId }, onWarning: () => undefined });
      client.config.addValidator(async (_, { purpose }) => {
        if (purpose === 'preflight' && (checks += 1) === 1) await client.close({ crashed: true });
        return [];
      });
      client.config.document$('billing').subscribe();
    }
    const upToDate = { state: 'up-to-date' };
    await expect.poll(() => team.viewer.instances('dev', 'wiki')).toMatchObject([upToDate, upToDate]);

    await edit({ 'retry.max': 4 });
    await ui.openAs('wiki-releaser', '/dev/wiki/-/release');
    await ui.text('went missing after it began to check').waitFor();
    await page.reload();
    await ui.text('Checking again can end another one').waitFor();
    expect([checks, await ui.button(/Release to/).isDisabled()]).toEqual([1, true]);
    await ui.expectAccessible();
    await ui.button('Check again').click();
    await ui.text('Checked by').waitFor();
    expect(checks).toBe(2);
  });
}
