import { type Browser, errors, type Locator, type Page, type Request } from 'playwright-core';
import { openPage, submitLogin } from '../e2e/center/browser.js';
import { Violation } from '../generated-edits/oracle.js';
import { eventually } from './eventually.js';

/** The delays of a slow network, in milliseconds. Writes take longer than reads, so that reads overtake them. */
export interface Delays {
  readonly request: number;
  readonly response: number;
}

export const noDelays: Delays = { request: 0, response: 0 };

/** Delays the page's requests, and counts the unfinished ones. Intercepting them would turn off the browser's cache. */
const slowFetch = `{
  const send = fetch;
  const pause = (ms) => ms > 0 && new Promise((resolve) => setTimeout(resolve, ms));
  globalThis.network = { request: 0, response: 0, pending: 0 };
  globalThis.fetch = async (url, init) => {
    const isWrite = (init?.method ?? 'GET') !== 'GET';
    network.pending += 1;
    try {
      await pause(isWrite ? network.request : 0);
      const response = await send(url, init);
      await pause(isWrite ? network.response : network.response / 4);
      return response;
    } finally {
      network.pending -= 1;
    }
  };
}`;

const everythingShown = `document.body.innerText +
  [...document.querySelectorAll('input, textarea')].map(({ value }) => value).join(' ')`;

/**
 * Leaves out what differs between two correct pages: the error of a user's own action, and the editor's fold markers,
 * whose background parser gives up on a busy machine.
 */
const statements = `{
  const main = document.querySelector('main');
  const omitted = [...(main?.querySelectorAll('.notice.bad[role=alert], .cm-foldGutter') ?? [])];
  omitted.reduce((text, element) => text.replace(element.innerText, ''), main?.innerText ?? '');
}`;

/** Resolves with true if three frames pass without a request. A response is rendered within them, and can cause the next request. */
const staysIdle = `(async () => {
  for (let frame = 0; frame < 3 && network.pending === 0; frame += 1) await new Promise(requestAnimationFrame);
  return network.pending === 0 && document.querySelector('.skeleton') === null;
})()`;

/** Another user's step can remove a control just before a click, which then ends after this time. */
const clickMs = 5_000;
/** Only detects a hang. Loading a second tab is no part of the time in which the first must follow the store. */
const twinLoadMs = 120_000;

/** One user's browser tab. */
export class ConsoleUser {
  /** Uncaught errors of the page. */
  readonly crashes: string[] = [];
  /** The response to the browser's next question about leaving the page. */
  private leaves = true;
  private wasAsked = false;
  /** The console loads the code of a page at its first visit. */
  private readonly scripts = new Set<Request>();

  private constructor(
    readonly name: string,
    readonly page: Page,
    private readonly origin: string,
  ) {
    page.on('pageerror', ({ message }) => this.crashes.push(message));
    page.on('request', (request) => request.resourceType() === 'script' && this.scripts.add(request));
    page.on('requestfinished', (request) => this.scripts.delete(request));
    page.on('requestfailed', (request) => this.scripts.delete(request));
    page.on('load', () => this.scripts.clear());
    page.on('dialog', (dialog) => {
      this.wasAsked = true;
      void (this.leaves ? dialog.accept() : dialog.dismiss());
    });
  }

  static async logIn(browser: Browser, origin: string, name: string, password: string): Promise<ConsoleUser> {
    const page = await openPage(browser, '', []);
    await page.addInitScript(slowFetch);
    await page.goto(`${origin}/console/`);
    await submitLogin(page, name, password);
    await page.getByRole('heading', { name: 'Log in' }).waitFor({ state: 'detached' });
    return new ConsoleUser(name, page, origin);
  }

  /** The URL below `/console`. */
  get path(): string {
    return this.page.url().slice(`${this.origin}/console`.length);
  }

  /** Loads the console anew, and discards all input. */
  async load(path: string): Promise<void> {
    this.leaves = true;
    await this.page.goto(`${this.origin}/console${path}`);
    await untilLoaded(this.page);
  }

  /** Goes to a page without a reload. It clicks a link if the open page has one. */
  async visit(path: string): Promise<void> {
    if (this.path === path) return;
    const url = `/console${path}`;
    const link = this.page.locator(`a[href="${url}"]:visible`).first();
    if ((await link.count()) === 0 || !(await this.click(link)))
      await this.page.evaluate(`history.pushState(null, '', ${JSON.stringify(url)})`);
    await untilLoaded(this.page);
  }

  /** Reloads the page. Resolves with true if the browser has asked first, and the user has chosen to leave. */
  async reload(leaves: boolean): Promise<boolean> {
    [this.leaves, this.wasAsked] = [leaves, false];
    await this.page.evaluate(
      'globalThis.isOld = true, void setTimeout(() => (location.reload(), hasAsked = true))',
    );
    // Playwright evaluates a string again for each attempt, which the page's Content Security Policy forbids.
    const isReloaded = () => !('isOld' in globalThis);
    const hasReacted = () => !('isOld' in globalThis) || Reflect.get(globalThis, 'hasAsked');
    await this.page.waitForFunction(leaves ? isReloaded : hasReacted);
    if (!this.wasAsked) await this.page.waitForFunction(isReloaded);
    await this.page.evaluate('globalThis.hasAsked = false');
    await untilLoaded(this.page);
    return this.wasAsked && leaves;
  }

  /** Resolves with false if the page does not offer the control. */
  async click(control: Locator): Promise<boolean> {
    const enabled = control.and(this.page.locator(':not(:disabled, [aria-disabled=true])'));
    return (await this.sees(enabled)) && isInTime(enabled.click({ timeout: clickMs }));
  }

  /** Resolves with false if the element has not appeared by the time that the page is idle. */
  async sees(element: Locator): Promise<boolean> {
    if (await element.isVisible()) return true;
    await this.untilIdle();
    return element.isVisible();
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true });
  }

  async setDelays(delays: Delays): Promise<void> {
    await this.page.evaluate(`void Object.assign(network, ${JSON.stringify(delays)})`);
  }

  async untilIdle(): Promise<void> {
    await eventually(async () => {
      if (this.scripts.size > 0 || !(await this.page.evaluate<boolean>(staysIdle)))
        throw new Violation('never-idle', `the page of ${this.name} keeps loading`);
    });
  }

  /** The text of the page and of its fields. */
  shownText(): Promise<string> {
    return this.page.evaluate<string>(everythingShown);
  }

  /** The links to this user's unsaved input on other pages. */
  get unsavedElsewhere(): Locator {
    return this.page.getByRole('status', { name: 'Unsaved edits' });
  }

  /** Opens this page's URL in another tab, and reads both tabs until the result is closed. */
  async openTwin(): Promise<{ read(): Promise<readonly [string, string]>; close(): Promise<void> }> {
    const twin = await this.page.context().newPage();
    twin.setDefaultTimeout(twinLoadMs);
    await twin.goto(this.page.url());
    await untilLoaded(twin);
    return {
      read: () => Promise.all([statementsOf(this.page), statementsOf(twin)]),
      close: () => twin.close(),
    };
  }
}

async function untilLoaded(page: Page): Promise<void> {
  await page.locator('main:has(h1, .notice, .empty):not(:has(.skeleton))').waitFor();
}

async function statementsOf(page: Page): Promise<string> {
  const text = await page.evaluate<string>(statements);
  // Two tabs advance their relative times at different moments.
  return text.replaceAll(/\d+ (second|minute)s? ago|\bnow\b/g, 'earlier').replaceAll(/\s+/g, ' ');
}

async function isInTime(action: Promise<void>): Promise<boolean> {
  try {
    await action;
    return true;
  } catch (error) {
    if (error instanceof errors.TimeoutError) return false;
    throw error;
  }
}
