import { CronTime } from 'cron';
import { expect, it } from 'vitest';
import { obstacles } from '../browser.js';
import { type ProductionConsole } from './production-console.js';

export function jobStories(ui: ProductionConsole): void {
  it('runs a scheduled job until it succeeds, and follows its failure from the overview', async () => {
    const { page, dialog, fixture } = ui;
    const deployment = await fixture.deploy('dev', 'shop');
    const worker = fixture.instance(deployment, {
      config: { instanceId: 'pod-4' },
      onWarning: () => undefined,
    });
    let runs = 0;
    const work = () => ((runs += 1) === 1 ? Promise.reject(new RangeError('private')) : Promise.resolve());
    const schedule = { expression: '0 0 29 2 *', timeZone: 'UTC' };
    worker.schedules.job('invoices', work, { parser: CronTime, schedule });
    const panel = page.getByRole('complementary', { name: 'invoices' });
    const runNow = async (state: string): Promise<void> => {
      await panel.getByRole('button', { name: 'Run now' }).click();
      await dialog.getByRole('button', { name: 'Run now' }).click();
      await panel.getByText(`Your run: ${state}`).waitFor();
    };

    await ui.openAs('shop-releaser', '/dev/-/jobs');
    await page.getByRole('link', { name: 'invoices' }).click();
    await runNow('Failed');
    await panel.getByText('RangeError · Requested by shop-releaser · pod-4').waitFor();
    expect(await obstacles(page)).toEqual([]);
    await page.getByRole('link', { name: 'Overview' }).click();
    const problem = page.getByRole('link', { name: /Job shop \/ invoices: The run of .* failed/ });
    await page.getByRole('region', { name: 'Needs attention' }).locator(problem).waitFor();
    await ui.open('/dev/shop');
    await problem.waitFor();
    await ui.button(/Search/).click();
    await page.getByRole('combobox', { name: /^App, namespace/ }).fill('invoices');
    await page.getByRole('option', { name: /invoices.*Failed/ }).click();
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
