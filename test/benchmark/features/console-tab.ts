import { setTimeout as sleep } from 'node:timers/promises';
import { type CDPSession, type Locator, type Page, type Request } from 'playwright-core';
import { openBrowser, openPage } from '../../e2e/center/browser.js';
import { until } from '../../production/until.js';
import { type Setting } from './feature.js';
import { type Site, type Subject } from './site.js';

/** Longer than the console waits before it acts on input or reloads after a change. */
const followUpMs = 700;
const quietPeriodsMax = 15;

/** A tab of the console in a browser of its own. */
export class ConsoleTab {
  private constructor(
    private readonly site: Site,
    readonly page: Page,
    private readonly session: CDPSession,
  ) {}

  static async open({ site, resources }: Setting): Promise<ConsoleTab> {
    const browser = resources.adopt(await openBrowser(), (opened) => opened.close());
    const page = await openPage(browser, 'benchmark', []);
    page.setDefaultTimeout(120_000);
    const session = await page.context().newCDPSession(page);
    return new ConsoleTab(site, page, session);
  }

  /** Loads a page, and waits until it shows the text. */
  async load(path: string, text: string): Promise<void> {
    // Enabling the metrics resets them.
    await this.session.send('Performance.disable');
    await this.session.send('Performance.enable', { timeDomain: 'threadTicks' });
    await this.page.goto(`${this.site.member.url}/console${path}`);
    // A locator would search all elements at each attempt, in the page's own time.
    const isShown = `document.querySelector('main')?.textContent.includes(${JSON.stringify(text)}) === true`;
    await until(`"${text}" at ${path}`, () => this.page.evaluate<boolean>(isShown));
  }

  loadTable({ id, firstPath }: Subject): Promise<void> {
    return this.load(`/${id.env}/${id.app}/${id.namespace}`, firstPath);
  }

  /** Stops the tab's requests, which would count in the rounds of other rows. */
  async leave(): Promise<void> {
    await this.page.goto('about:blank');
  }

  get filter(): Locator {
    return this.page.getByLabel('Filter keys and values');
  }

  get focusedField(): Locator {
    return this.page.locator('input:focus, textarea:focus');
  }

  /** Opens the first cell of the table, and gives it the focus. */
  async editFirstCell({ firstPath }: Subject): Promise<void> {
    await this.page.getByLabel(`Edit ${firstPath}`, { exact: true }).click();
    await this.focusedField.waitFor();
  }

  /** The CPU time of the page's main thread since the page was loaded. */
  async cpuMs(): Promise<number> {
    const { metrics } = await this.session.send('Performance.getMetrics');
    return 1_000 * metrics.find(({ name }) => name === 'TaskDuration')!.value;
  }

  /** Types into the focused field, one key per rendered frame. Returns the CPU time per key, with what follows the last. */
  async keystrokeCpuMs(text: string): Promise<number> {
    await sleep(followUpMs);
    const before = await this.cpuMs();
    for (const key of text) {
      await this.page.keyboard.type(key);
      await this.page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))');
    }
    await sleep(followUpMs);
    return ((await this.cpuMs()) - before) / text.length;
  }

  /** The bytes of the API's request and response bodies on the wire, from an action until the requests have ended. */
  async bytesOf(action: () => Promise<unknown>): Promise<number> {
    const requests: Request[] = [];
    const note = (request: Request): void => {
      if (request.url().includes('/api/')) requests.push(request);
    };
    this.page.on('request', note);
    await action();
    for (let period = 0, seen = -1; period < quietPeriodsMax && seen < requests.length; period += 1) {
      seen = requests.length;
      await Promise.all(requests.map(bytesOfRequest));
      await sleep(2 * followUpMs);
    }
    this.page.off('request', note);
    return (await Promise.all(requests.map(bytesOfRequest))).reduce((sum, bytes) => sum + bytes, 0);
  }
}

/** A request that the page has cancelled counts as nothing. */
function bytesOfRequest(request: Request): Promise<number> {
  return request.sizes().then(
    ({ requestBodySize, responseBodySize }) => requestBodySize + responseBodySize,
    () => 0,
  );
}
