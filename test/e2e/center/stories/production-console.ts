import { type Browser, type Locator, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import { type FixtureOptions, ProductionFixture } from '../../../production/production-fixture.js';
import { password } from '../../../production/team.js';
import { obstacles, openBrowser, openPage, submitLogin } from '../browser.js';
import { fakeMark } from '../intercept.js';

/** Logs each protocol once per page. Faked responses do not count. */
const logProtocols = `{
  const seen = new Set(['']);
  const observer = new PerformanceObserver((list) => {
    for (const { nextHopProtocol, serverTiming } of list.getEntries()) {
      if (seen.has(nextHopProtocol) || serverTiming[0]?.name === '${fakeMark}') continue;
      seen.add(nextHopProtocol);
      console.debug('protocol', nextHopProtocol);
    }
  });
  if (location.pathname.startsWith('/console')) observer.observe({ entryTypes: ['navigation', 'resource'] });
}`;

/** The console of the production fixture, in a browser. Its fields are set from `beforeAll` on. */
export class ProductionConsole {
  fixture!: ProductionFixture;
  page!: Page;
  private browser: Browser | undefined;
  private readonly complaints: string[] = [];
  private readonly expectedErrors: RegExp[] = [];
  /** The errors that the previous story expected. Its page can repeat them until the next story leaves it. */
  private previousErrors: readonly RegExp[] = [];
  /** The protocols of all responses from a member. */
  private readonly protocols = new Set<string>();

  /**
   * Starts one fixture and one browser for the stories of a file. A story fails if the page reports an error, or
   * if the browser used a protocol other than HTTP/2.
   */
  static use(options: FixtureOptions): ProductionConsole {
    const ui = new ProductionConsole();
    beforeAll(async () => {
      ui.fixture = await ProductionFixture.start(options);
      ui.browser = await openBrowser({ args: [ui.fixture.cluster.credentials.chromiumFlag] });
      ui.page = await ui.newPage();
    });
    afterEach(() => ui.checkStory());
    afterAll(async () => {
      await ui.browser?.close();
      await ui.fixture?.end();
    });
    return ui;
  }

  /** Tolerates matching errors on the page until the current story ends. */
  expectErrors(pattern: RegExp): void {
    this.expectedErrors.push(pattern);
  }

  /** A page with its own cookies, in a browser that has never seen the console. */
  async newPage(): Promise<Page> {
    const page = await openPage(this.browser!, '', this.complaints);
    await page.addInitScript(logProtocols);
    page.on('console', (message) => {
      const [subject, protocol] = message.text().split(' ');
      if (subject === 'protocol') this.protocols.add(protocol!);
    });
    return page;
  }

  /** @param path below `/console` */
  async open(path: string, page = this.page): Promise<void> {
    if (page === this.page && this.previousErrors.length > 0) await this.leave(page);
    await page.goto(`${this.fixture.url}/console${path}`);
  }

  async forgetSession(page = this.page): Promise<void> {
    // The open page would keep sending requests without its cookie.
    await this.leave(page);
    await page.context().clearCookies();
  }

  /** Opens a path without a session, and logs in. */
  async openAs(user: string, path: string, page = this.page): Promise<void> {
    await this.forgetSession(page);
    await this.open(path, page);
    await submitLogin(page, user, password);
    await page.getByRole('heading', { name: 'Log in' }).waitFor({ state: 'detached' });
  }

  /** Clicks, and checks that the console sends a DELETE to this API path and that it succeeds. */
  async deleteWith(control: Locator, path: string | RegExp): Promise<void> {
    const [response] = await Promise.all([
      control.page().waitForResponse((each) => each.request().method() === 'DELETE'),
      control.click(),
    ]);
    const sent = decodeURIComponent(new URL(response.url()).pathname).replace('/api/v1', '');
    expect(sent).toEqual(typeof path === 'string' ? path : expect.stringMatching(path));
    expect(response.ok(), `DELETE ${sent}: ${response.status()}`).toBe(true);
  }

  /** Opens a dialog, and confirms it with `deleteWith`. */
  async remove(opener: Locator, path: string | RegExp): Promise<void> {
    const dialog = opener.page().getByRole('dialog');
    await opener.click();
    await this.deleteWith(dialog.locator('[type=submit]'), path);
    await dialog.waitFor({ state: 'detached' });
  }

  /** Changes the button of the review page. */
  async chooseWay(label: 'Direct release' | 'Gradual rollout' | 'Trial'): Promise<void> {
    await this.text('Recommended:').waitFor();
    await this.field('Other ways').selectOption({ label });
  }

  async expectAccessible(page = this.page): Promise<void> {
    expect(await obstacles(page)).toEqual([]);
  }

  /** Unlike `button` and `region`, it also matches a part of the name. */
  role(role: Parameters<Page['getByRole']>[0], name?: string | RegExp): Locator {
    return this.page.getByRole(role, { name });
  }

  region(name: string | RegExp): Locator {
    return this.page.getByRole('region', { name, exact: true });
  }

  field(label: string): Locator {
    return this.page.getByLabel(label);
  }

  button(name: string | RegExp): Locator {
    return this.page.getByRole('button', { name, exact: true });
  }

  text(words: string | RegExp): Locator {
    return this.page.getByText(words).first();
  }

  get dialog(): Locator {
    return this.page.getByRole('dialog');
  }

  private async leave(page: Page): Promise<void> {
    await page.goto('about:blank');
    if (page !== this.page) return;
    this.complaints.push(...this.takeComplaints(this.previousErrors));
    this.previousErrors = [];
  }

  private takeComplaints(tolerated: readonly RegExp[]): string[] {
    return this.complaints.splice(0).filter((text) => !tolerated.some((each) => each.test(text)));
  }

  private checkStory(): void {
    this.previousErrors = this.expectedErrors.splice(0);
    const errors = this.takeComplaints(this.previousErrors);
    expect({ errors, protocols: [...this.protocols] }).toEqual({ errors: [], protocols: ['h2'] });
  }
}
