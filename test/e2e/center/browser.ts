import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type AxeResults } from 'axe-core';
import { type Browser, chromium, type LaunchOptions, type Locator, type Page } from 'playwright-core';

/** The path of a browser on this machine, preferably the one that starts fastest. Without one, its tests are skipped. */
export const browserPath: string | undefined = [
  'chromium-headless-shell',
  'chromium',
  'google-chrome',
  'chrome',
]
  .map((name) => spawnSync('which', [name], { encoding: 'utf8' }).stdout?.trim())
  .find((path) => path !== undefined && path !== '');

/** Options that keep the browser from contacting its maker's servers. */
const quiet = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
];

/** Options that save CPU time when pages are short-lived. The feature lists replace those of Playwright. */
const economical = [
  '--disable-gpu',
  '--disable-software-rasterizer',
  '--in-process-gpu',
  '--enable-features=NetworkServiceInProcess2',
  '--disable-features=RenderDocument,PaintHolding,AvoidUnnecessaryBeforeUnloadCheckSync',
  '--js-flags=--no-maglev --no-turbofan --no-flush-bytecode --min-semi-space-size=32 --single-threaded-gc --no-memory-reducer',
];

export function openBrowser(options: LaunchOptions = {}): Promise<Browser> {
  // Benchmarks need the defaults, and a full browser needs Playwright's feature lists.
  const isEconomical =
    process.env['VITEST_POOL_ID'] !== undefined && browserPath?.endsWith('-headless-shell');
  const args = [...quiet, ...(isEconomical ? economical : []), ...(options.args ?? [])];
  return chromium.launch({ executablePath: browserPath ?? '', ...options, args });
}

/**
 * Opens a page. Every error on it is added to `complaints`.
 *
 * @param author the name that the console remembers from an earlier visit; empty for a first visit.
 */
export async function openPage(browser: Browser, author: string, complaints: string[]): Promise<Page> {
  const context = await browser.newContext({
    viewport: { width: 1_440, height: 860 },
    locale: 'en',
    reducedMotion: 'reduce',
  });
  // The script also runs on about:blank, which has no storage.
  const setAuthor = `if (origin !== 'null') localStorage.setItem('conclave.author', ${JSON.stringify(author)})`;
  if (author !== '') await context.addInitScript(setAuthor);
  const page = await context.newPage();
  // The first page starts the config center, which has a low priority and is slow on a busy machine.
  page.setDefaultNavigationTimeout(120_000);
  page.on('pageerror', (error) => complaints.push(error.message));
  page.on('console', (message) => {
    // When two users save at once, one gets the status 409, which the browser logs as an error.
    if (message.type() === 'error' && !message.text().includes('status of 409'))
      complaints.push(`${message.text()} ${message.location().url}`);
  });
  return page;
}

export async function submitLogin(page: Page, user: string, password: string): Promise<void> {
  await page.getByLabel('Username').fill(user);
  await page.getByLabel('Password').fill(password);
  await page.keyboard.press('Enter');
}

/** Clicks twice in one task, so the page cannot render in between. */
export async function clickTwice(button: Locator): Promise<void> {
  await button.click({ trial: true });
  await button.evaluate((element: { click(): void }) => {
    element.click();
    element.click();
  });
}

/** What makes the page unusable at its present width: sideways scrolling, and rows whose name has no room. */
export function overflows(page: Page): Promise<readonly string[]> {
  return page.evaluate<string[]>(`[
    ...(document.documentElement.scrollWidth > document.documentElement.clientWidth ? ['the page scrolls sideways'] : []),
    ...[...document.querySelectorAll('td:has([data-line]):first-child')]
      .filter((cell) => cell.checkVisibility() && cell.offsetWidth < 100)
      .map((cell) => cell.textContent + ' has ' + cell.offsetWidth + ' px'),
  ]`);
}

/** The elements of the main area that have the color of success. */
export function greenElements(page: Page): Promise<readonly string[]> {
  return page.evaluate<string[]>(`{
    const sample = document.body.appendChild(document.createElement('i'));
    sample.style.color = 'var(--good)';
    const green = getComputedStyle(sample).color;
    sample.remove();
    [...document.querySelectorAll('main *')]
      .filter((element) => {
        const { color, backgroundColor, borderLeftColor } = getComputedStyle(element);
        return [color, backgroundColor, borderLeftColor].includes(green);
      })
      .map((element) => element.outerHTML);
  }`);
}

/** Loads axe without the rules whose violations are never serious. */
const loadAxe = `${readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')};
  axe.configure({
    rules: axe._audit.rules.filter(({ impact }) => /minor|moderate/.test(impact)).map(({ id }) => ({ id, enabled: false })),
  });`;

/** Serious accessibility problems that axe finds on the page. */
export async function obstacles(page: Page): Promise<readonly string[]> {
  // Loading axe costs more than loading most pages, so it is not part of every navigation.
  if (!(await page.evaluate(() => 'axe' in globalThis))) await page.evaluate(loadAxe);
  const violations = await page.evaluate<AxeResults['violations']>(
    `axe.run({ reporter: 'no-passes' }).then(({ violations }) => violations)`,
  );
  const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
  return serious.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(' ')}`);
}
