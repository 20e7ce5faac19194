import { type Page } from 'playwright-core';
import { browserPath, openBrowser, openPage } from '../../e2e/center/browser.js';
import { MemberProcess } from '../../members/member-process.js';
import { type Limit } from '../cluster/limit.js';
import { fillCenter } from './example-values.js';

/**
 * Measures how much the browser loads for its first page, and how soon a long table reacts. Returns nothing
 * without a browser.
 */
export async function measurePage(values: number): Promise<Limit[]> {
  if (browserPath === undefined) return [];
  const member = await MemberProcess.create('conclave');
  await member.start();
  const browser = await openBrowser();
  try {
    await fillCenter(member.url, 1, values);
    const page = await openPage(browser, 'Ann', []);
    let bytes = 0;
    const sizes: Promise<void>[] = [];
    page.on('requestfinished', (request) => {
      if (!request.url().includes('/console/')) return;
      sizes.push(request.sizes().then(({ responseBodySize }) => void (bytes += responseBodySize)));
    });
    await page.goto(`${member.url}/console/prod`);
    await page.getByText('Recent changes').waitFor();
    await Promise.all(sizes);
    const firstPageBytes = bytes;
    await page.goto(`${member.url}/console/prod/shop/part-0`);
    return [
      { name: 'first page, as transferred', unit: 'kB', value: firstPageBytes / 1000, atMost: 300, note: '' },
      {
        name: `interaction to next paint, table of ${values.toLocaleString('en-US')} values`,
        unit: 'ms',
        value: await slowestInteraction(page),
        atMost: 200,
        note: 'the slowest of typing a filter, scrolling and opening a value',
      },
    ];
  } finally {
    await browser.close();
    await member.remove();
  }
}

async function slowestInteraction(page: Page): Promise<number> {
  await page.getByRole('button', { name: 'Edit value0', exact: true }).waitFor();
  // The browser measures the time from each event to the next rendered frame.
  await page.evaluate(`
    globalThis.slowest = 0;
    new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) slowest = Math.max(slowest, duration);
    }).observe({ type: 'event', durationThreshold: 16 });
  `);
  const filter = page.getByRole('searchbox').last();
  await filter.click();
  for (const key of 'value49') await page.keyboard.press(key);
  for (let press = 0; press < 7; press++) await page.keyboard.press('Backspace');
  await page.locator('.scroller').hover();
  for (let turn = 0; turn < 20; turn++) await page.mouse.wheel(0, 2_000);
  await page.locator('[data-edit]').nth(5).click();
  await page.keyboard.press('Escape');
  // The browser reports an entry only after its frame. Waiting for two more frames delivers the last entries.
  await page.evaluate(
    'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done, 200))))',
  );
  return Number(await page.evaluate('slowest'));
}
