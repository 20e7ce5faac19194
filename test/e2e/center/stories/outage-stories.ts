import { it } from 'vitest';
import { intercept } from '../intercept.js';
import { type ProductionConsole } from './production-console.js';

export function outageStories(ui: ProductionConsole): void {
  it('keeps the menu and offers a retry when a page cannot be loaded', async () => {
    ui.expectErrors(/audit-page/);
    // After an aborted request, the router reloads once by itself, which would race with the story.
    const script = 'throw new Error("cannot load audit-page")';
    // An earlier story may have cached the file.
    const devtools = await ui.page.context().newCDPSession(ui.page);
    await devtools.send('Network.clearBrowserCache');
    const recover = await intercept(ui.page, '*/assets/audit-page-*.js', () => ({ script }));
    await ui.openAs('shop-viewer', '/prod');
    const link = ui.role('link', 'Audit log').first();
    await link.click();
    await ui.text('This page could not be loaded').waitFor();
    await link.waitFor();
    await recover();
    await ui.button('Retry').click();
    await ui.role('heading', 'Audit log').waitFor();
  });

  it('warns when the config center stops responding', async () => {
    await ui.openAs('shop-viewer', '/prod');
    await ui.role('heading', 'Recent changes').waitFor();
    await intercept(ui.page, '*/api/v1/envs', () => 'hang');
    await ui.text(/Disconnected · last updated/).waitFor({ timeout: 90_000 });
  });
}
