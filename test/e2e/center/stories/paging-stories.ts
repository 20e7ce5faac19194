import { expect, it, onTestFinished } from 'vitest';
import { Retries } from '../retries.js';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function pagingStories(ui: ProductionConsole): void {
  it('stays on its page when the fleet shrinks and grows again', async () => {
    const { page, fixture } = ui;
    await (await addBilling(fixture, 'crowd')).release({ 'retry.max': 3 });
    const deployment = await fixture.deploy('dev', 'crowd');
    const start = async (number: number) => {
      const client = fixture.instance(deployment, { config: { instanceId: `pod-${number}` } });
      onTestFinished(() => client.close());
      await client.config.ref(Retries);
      return client;
    };
    for (let number = 0; number < 50; number++) await start(number);
    const last = await start(50);
    await ui.openAs('crowd-viewer', '/dev/-/instances');
    await ui.button('Next').press('Enter');
    await ui.text('51–51 of 51').waitFor();
    expect(await page.locator(':focus:enabled[aria-disabled=true]').textContent()).toBe('Next');
    await last.close();
    await expect.poll(() => page.url()).toContain('page=1');
    await start(51);
    await ui.text('1–50 of 51').waitFor();
    await ui.button('Next').click();
    await ui.text('51–51 of 51').waitFor();
  });
}
