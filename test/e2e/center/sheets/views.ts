import { type Browser, type BrowserContext, type BrowserContextOptions, type Page } from 'playwright-core';
import { type Answer, changeAnswers, emptied, multiplied, refuseAll } from './answers.js';
import { type ShownPage } from './page-list.js';

/** A state of the console, or a way to display it. */
export interface View {
  readonly name: string;
  readonly options?: BrowserContextOptions;
  readonly stored?: Readonly<Record<string, string>>;
  readonly answers?: Answer | 'refused';
}

export const typical: View = { name: 'typical' };
export const views: readonly View[] = [
  typical,
  { name: 'dark', options: { colorScheme: 'dark' } },
  { name: 'chinese', stored: { 'conclave.language': 'zh' } },
  { name: 'tablet', options: { viewport: { width: 1_024, height: 768 } } },
  { name: 'phone', options: { viewport: { width: 390, height: 844 }, hasTouch: true } },
  { name: 'empty', answers: emptied },
  { name: 'large', answers: multiplied },
  { name: 'error', answers: 'refused' },
];

export async function openView(browser: Browser, view: View): Promise<BrowserContext> {
  const context = await browser.newContext({
    viewport: { width: 1_440, height: 900 },
    locale: 'en',
    reducedMotion: 'reduce',
    ...view.options,
  });
  const settings = JSON.stringify({ 'conclave.author': 'Ann', ...view.stored });
  await context.addInitScript(`Object.assign(localStorage, ${settings})`);
  return context;
}

export async function openPage(
  context: BrowserContext,
  url: string,
  shown: ShownPage,
  { answers }: View,
): Promise<Page> {
  const page = await context.newPage();
  const own = shown.answers ?? unchanged;
  if (answers === 'refused') await refuseAll(page);
  else if (answers !== undefined || shown.answers !== undefined) {
    const change = answers ?? unchanged;
    await changeAnswers(page, (path, search, answer) => change(path, search, own(path, search, answer)));
  }
  await page.goto(`${url}/console${shown.path}`);
  await isShown(page);
  if (shown.prepare !== undefined) {
    await shown.prepare(page);
    await isShown(page);
  }
  return page;
}

const unchanged: Answer = (_, __, answer) => answer;

/** Waits until all requests of the page are answered and their results are shown. */
async function isShown(page: Page): Promise<void> {
  await page.locator('main').waitFor();
  await page.waitForLoadState('networkidle');
  await page.locator('.skeleton').first().waitFor({ state: 'detached' });
}
