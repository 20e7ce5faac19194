import { configClass } from '@conclave/client';
import { expect, it } from 'vitest';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

const Retries = configClass({
  name: 'Retries',
  namespace: 'billing',
  properties: { max: { path: 'retry.max', env: 'RETRY_MAX' } },
  validate: (value) => ({ value }),
});

export function explainStories(ui: ProductionConsole): void {
  it('leads to the instance that overrides it, and to the sources of its values', async () => {
    const { page, fixture } = ui;
    const billing = await addBilling(fixture, 'ship');
    await billing.release({ currency: 'EUR', 'retry.max': 3 });
    const deployment = await fixture.deploy('dev', 'ship');
    for (const [instanceId, environment] of [
      ['pod-1', {}],
      ['pod-2', { RETRY_MAX: '9' }],
    ] as const)
      await fixture.instance(deployment, { config: { instanceId, environment } }).config.ref(Retries);
    await ui.openAs('ship-viewer', '/dev/ship/billing');
    await ui.role('link', 'retry.max').click();
    const details = ui.role('complementary');
    await details.getByText('1 of 2 differs').waitFor();
    await details
      .getByRole('row', { name: /variable RETRY_MAX/ })
      .getByRole('link', { name: 'pod-2' })
      .click();
    await expect
      .poll(() => details.locator('tbody tr').allInnerTexts())
      .toEqual([
        expect.stringMatching(/retry\.max\s+not reported local override\s+variable RETRY_MAX\s+Expected: 3/),
        expect.stringMatching(/currency\s.*not read by the application\s.*Expected: EUR · release 1/s),
      ]);
    expect(await page.locator('.instance-list a').allInnerTexts()).toEqual(['pod-2', 'pod-1']);
    await ui.expectAccessible();
    await ui.open('/dev/ship/billing/released');
    await ui.role('status').getByText('local overrides on 1').waitFor();
    await billing.release({ currency: 'USD' });
    await ui.role('link', /release 2/i).click();
    await ui.text('Release 2 on the instances: 2 of 2 applied').waitFor();
    await ui.region('Changes').getByText('+ USD').waitFor();
    expect(await page.locator('main').innerText()).not.toMatch(/overrides/);
  });
}
