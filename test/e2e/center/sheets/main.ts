import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Browser, type Page } from 'playwright-core';
import { repositoryRoot } from '../../../members/member-process.js';
import { browserPath, openBrowser } from '../browser.js';
import { CenterFixture } from '../center-fixture.js';
import { fillJobs } from './example-jobs.js';
import { fillLocks } from './example-locks.js';
import { fillReleases, liveEnv } from './example-releases.js';
import { fillExample } from './example-store.js';
import { joinPictures, type Picture } from './joined-picture.js';
import { pageList, type ShownPage } from './page-list.js';
import { openPage, openView, typical, type View, views } from './views.js';

/** The number of pages that load at once. Each of them mostly waits. */
const atOnce = 3;

const disconnected = 'disconnected';

type Pictures = ReadonlyMap<ShownPage, Picture[]>;

async function forEachPage(
  pictures: Pictures,
  act: (shown: ShownPage, taken: Picture[]) => Promise<void>,
): Promise<void> {
  const left = [...pictures];
  while (left.length > 0)
    await Promise.all(left.splice(0, atOnce).map(([shown, taken]) => act(shown, taken)));
}

async function takeView(browser: Browser, url: string, view: View, pictures: Pictures): Promise<void> {
  const context = await openView(browser, view);
  await forEachPage(pictures, async (shown, taken) => {
    const page = await openPage(context, url, shown, view);
    taken.push({ title: view.name, png: await page.screenshot() });
    // Pages that ask regularly may wait for an answer now.
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await page.close();
  });
  await context.close();
}

/** Opens all pages before the member ends, and takes the pictures after that. */
async function takeDisconnected(browser: Browser, fixture: CenterFixture, pictures: Pictures): Promise<void> {
  const context = await openView(browser, typical);
  const open = new Map<ShownPage, Page>();
  await forEachPage(pictures, async (shown) => {
    if (shown.isAlone !== true) open.set(shown, await openPage(context, fixture.url, shown, typical));
  });
  await fixture.member.stop();
  for (const [shown, page] of open) {
    await page.locator('header [role=status]').waitFor();
    pictures.get(shown)?.push({ title: disconnected, png: await page.screenshot() });
  }
}

/** Makes one picture for each page, with all its states. */
async function makeSheets(
  folder: string,
  wanted: readonly ShownPage[],
  states: readonly string[],
): Promise<void> {
  const [fixture, browser] = await Promise.all([
    CenterFixture.start('conclave'),
    openBrowser({ handleSIGINT: false }),
  ]);
  // Closing the browser makes the running steps fail, so that the cleanup below runs.
  process.once('SIGINT', () => void browser.close());
  const pictures: Pictures = new Map(wanted.map((shown) => [shown, []]));
  const instances = new AbortController();
  try {
    await fillExample(fixture);
    await fillLocks(fixture);
    await fillJobs(fixture);
    // These examples take a minute.
    if (wanted.some(({ path }) => path.startsWith(`/${liveEnv}`)))
      await fillReleases(fixture, instances.signal);
    for (const view of views.filter(({ name }) => states.includes(name))) {
      process.stdout.write(`${view.name} …\n`);
      await takeView(browser, fixture.url, view, pictures);
    }
    if (states.includes(disconnected)) await takeDisconnected(browser, fixture, pictures);
    mkdirSync(folder, { recursive: true });
    for (const [{ name }, taken] of pictures) {
      const path = join(folder, `${name}.png`);
      writeFileSync(path, await joinPictures(browser, name, taken));
      process.stdout.write(`${path}\n`);
    }
  } finally {
    instances.abort();
    await browser.close();
    await fixture.end();
  }
}

if (browserPath === undefined) {
  process.stderr.write('The sheets need Chromium: apt install chromium\n');
  process.exit(1);
}
const pageNames = pageList.map(({ name }) => name);
const viewNames = [...views.map(({ name }) => name), disconnected];
const { positionals: names, values } = parseArgs({
  allowPositionals: true,
  options: { view: { type: 'string', multiple: true, default: viewNames } },
});
if (
  names.some((name) => !pageNames.includes(name)) ||
  values.view.some((name) => !viewNames.includes(name))
) {
  process.stderr.write(
    `Unknown page or view.\nPages: ${pageNames.join(', ')}\nViews: ${viewNames.join(', ')}\n`,
  );
  process.exit(2);
}
const wanted = pageList.filter(({ name }) => names.length === 0 || names.includes(name));
await makeSheets(join(repositoryRoot, 'apps/console/dist/sheets'), wanted, values.view);
