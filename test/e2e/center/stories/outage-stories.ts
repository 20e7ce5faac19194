import { it, onTestFinished } from 'vitest';
import { type ProductionConsole } from './production-console.js';

export function outageStories(ui: ProductionConsole): void {
  it('keeps the menu and offers a retry when a page cannot be loaded', async () => {
    const { page } = ui;
    const files = '**/assets/audit-page-*.js';
    ui.expectErrors(/audit-page/);
    // After an aborted request, the router reloads once by itself, which would race with the story.
    const body = 'throw new Error("cannot load audit-page")';
    await page.route(files, (route) => route.fulfill({ contentType: 'text/javascript', body }));
    onTestFinished(() => page.unroute(files));
    await ui.openAs('shop-viewer', '/prod');
    const link = page.getByRole('link', { name: 'Audit log' }).first();
    await link.click();
    await ui.text('This page could not be loaded').waitFor();
    await link.waitFor();
    await page.unroute(files);
    await ui.button('Retry').click();
    await page.getByRole('heading', { name: 'Audit log' }).waitFor();
  });

  it('warns when the config center stops responding', async () => {
    const { page } = ui;
    const envs = '**/api/v1/envs';
    await ui.openAs('shop-viewer', '/prod');
    await page.route(envs, () => undefined);
    onTestFinished(() => page.unroute(envs));
    await ui.text(/Disconnected · last updated|Config center unreachable/).waitFor({ timeout: 90_000 });
  });
}
