import { CronTime } from 'cron';
import { expect, it } from 'vitest';
import { clickTwice } from '../browser.js';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function jobStories(ui: ProductionConsole): void {
  it('opens the first tab of "Locks and leaders" that has entries', async () => {
    const { fixture } = ui;
    await addBilling(fixture, 'cron');
    const worker = fixture.instance(await fixture.deploy('dev', 'cron'), { onWarning: () => undefined });
    await worker.elections.election('scheduler').campaign();
    await ui.openAs('cron-viewer', '/dev');
    await ui.role('link', 'Locks and leaders').click();
    await ui.page.waitForURL('**/dev/-/elections');
    await ui.open('/dev/cron');
    await ui.page.locator('main').getByRole('link', { name: 'Locks and leaders' }).click();
    await ui.page.waitForURL('**/dev/cron/-/elections');
    await expect
      .poll(() => ui.role('navigation', 'Locks and leaders').innerText())
      .toMatch(/Locks\s*0\s*Elections\s*1\s*Jobs\s*0\s*Services\s*0/);
    await worker.close();
  });

  it('runs a scheduled job until it succeeds, and follows its failure from the overview', async () => {
    const { dialog, fixture } = ui;
    const options = { config: { instanceId: 'pod-4' }, onWarning: () => undefined };
    const worker = fixture.instance(await fixture.deploy('dev', 'shop'), options);
    let runs = 0;
    const work = () => ((runs += 1) === 1 ? Promise.reject(new RangeError('private')) : Promise.resolve());
    const schedule = { expression: '0 0 29 2 *', timeZone: 'UTC' };
    worker.schedules.job('invoices', work, { parser: CronTime, schedule });
    const panel = ui.role('complementary', 'invoices');
    const runNow = async (state: string): Promise<void> => {
      await panel.getByRole('button', { name: 'Run now' }).click();
      await clickTwice(dialog.getByRole('button', { name: 'Run now' }));
      await panel.getByText(`Your run: ${state}`).waitFor();
    };

    await ui.openAs('shop-releaser', '/dev');
    await ui.role('link', 'Locks and leaders').click();
    await ui.role('link', /^Jobs ?1$/).click();
    await ui.role('link', 'invoices').click();
    await runNow('Failed');
    await panel.getByText('RangeError · Requested by shop-releaser · pod-4').waitFor();
    await ui.expectAccessible();
    await ui.role('link', 'Overview').click();
    const problem = ui.role('link', /Job shop \/ invoices: The run of .* failed/);
    await ui.role('region', 'Needs attention').locator(problem).waitFor();
    await ui.open('/dev/shop');
    await problem.waitFor();
    await ui.button(/Search/).click();
    await ui.role('combobox', /^App, namespace/).fill('invoices');
    await ui.role('option', /invoices.*Failed/).click();
    await runNow('Succeeded');
    expect(runs).toBe(2);
    await worker.close();
    // A poll of the open panel can overtake the response to the removal.
    ui.expectErrors(/404 .*\/scheduled-jobs\/runs/);
    await panel.getByRole('button', { name: 'Remove record' }).click();
    await ui.deleteWith(dialog.getByRole('button', { name: 'Remove record' }), '/scheduled-jobs');
    await ui.text('No scheduled jobs are recorded').waitFor();
  });
}
