// Photographs the built site on a desktop and a phone, and fails if a page has an error or is wider than the screen.
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { chromium } from 'playwright-core';
import { preview } from 'vite';
import { baseOf } from './pages.mjs';

/** @type {{ name: string, path: string, focus?: string, search?: string, isDark?: boolean }[]} */
const views = [
  { name: 'home', path: '' },
  { name: 'diagram', path: 'guides/fencing.html', focus: '.vp-doc img' },
  { name: 'diagram-dark', path: 'getting-started/concepts.html', focus: '.vp-doc img', isDark: true },
  { name: 'table', path: 'reference/server-flags.html', focus: '.vp-doc table' },
  { name: 'search', path: '', search: 'fencing token' },
  { name: 'sdk', path: 'sdk/functions/_conclave_client_nest.WithLock.html' },
];

const executablePath = ['chromium-headless-shell', 'chromium', 'google-chrome']
  .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name)))
  .find((path) => existsSync(path));
if (executablePath === undefined) throw new Error('Chromium is not on PATH. Install it, and try again.');

const server = await preview({
  root: import.meta.dirname,
  base: baseOf(process.env),
  build: { outDir: 'dist/html' },
  preview: { host: '127.0.0.1', port: 0 },
});
const browser = await chromium.launch({ executablePath });

/** @param {string} problem */
function fail(problem) {
  console.error(problem);
  process.exitCode = 1;
}

for (const width of [1280, 390]) {
  for (const { name, path, focus, search, isDark } of views) {
    const page = await browser.newPage({
      viewport: { width, height: 844 },
      colorScheme: isDark ? 'dark' : 'light',
    });
    page.on('pageerror', (error) => fail(`${name} at ${width}: ${error.message}`));
    page.on('response', (response) => {
      if (response.status() >= 400) fail(`${name}: ${response.url()} has the status ${response.status()}`);
    });
    await page.goto(`${server.resolvedUrls?.local[0]}${path}`, { waitUntil: 'networkidle' });
    if (focus !== undefined)
      await page.$eval(focus, (element) => element.scrollIntoView({ block: 'center' }));
    if (search !== undefined) {
      await page.getByRole('button', { name: 'Search' }).click();
      await page.getByRole('searchbox').fill(search);
      await page.locator('.result .excerpt').first().waitFor();
    }
    if ((await page.$eval('html', ({ scrollWidth }) => scrollWidth)) > width)
      fail(`${name} is wider than ${width}`);
    await page.screenshot({ path: join(import.meta.dirname, `dist/screenshots/${name}-${width}.png`) });
    await page.close();
  }
}
await browser.close();
await server.close();
