import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { browserPath, openBrowser, openPage } from './browser.js';
import { CenterFixture } from './center-fixture.js';

/** A screenshot of each step, for people. */
const pictures = join(repositoryRoot, 'apps/console/dist/first-run');
const toEnd: (() => Promise<void> | void)[] = [];
afterEach(async () => {
  for (const end of toEnd.splice(0).reverse()) await end();
});

/** A project like the one that Nest's own command creates, outside of this repository. */
function newProject(): string {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-first-run-'));
  toEnd.push(() => rmSync(folder, { recursive: true, force: true }));
  const options = ['new', 'service', '--skip-git', '--package-manager=npm', '--language=ts', '--no-observe'];
  execFileSync('npx', ['--yes', '@nestjs/cli@12', ...options], { cwd: folder, stdio: 'pipe' });
  return join(folder, 'service');
}

function startService(folder: string): void {
  const service = spawn('node', ['node_modules/@nestjs/cli/bin/nest.js', 'start'], {
    cwd: folder,
    env: { ...process.env, PORT: '0' },
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  });
  toEnd.push(async () => {
    if (service.exitCode !== null || service.pid === undefined) return;
    const ended = new Promise((resolve) => service.once('close', resolve));
    process.kill(-service.pid);
    await ended;
  });
}

it.runIf(browserPath !== undefined)(
  'a new user types what the console shows into a new Nest service, and sees it run',
  async () => {
    const complaints: string[] = [];
    const [fixture, browser] = await Promise.all([CenterFixture.start('conclave'), openBrowser()]);
    toEnd.push(
      () => fixture.end(),
      () => browser.close(),
    );
    const page = await openPage(browser, '', complaints);
    mkdirSync(pictures, { recursive: true });
    const picture = (step: string) =>
      page.screenshot({ path: join(pictures, `${step}.png`), fullPage: true });
    const startedAt = performance.now();
    await page.goto(`${fixture.url}/console/`);
    await page.getByLabel('Your name').fill('Ann');
    await picture('1-first-value');
    await page.getByRole('button', { name: 'Release this value' }).click();
    await page.getByText('Waiting for shop').waitFor();
    const [install = '', file = '', use = ''] = await page.locator('pre').allInnerTexts();
    const shownAfterMs = performance.now() - startedAt;
    await picture('2-snippet');

    const folder = newProject();
    execFileSync('sh', ['-c', install], { cwd: folder, stdio: 'pipe' });
    writeFileSync(join(folder, 'src/billing.module.ts'), file);
    const application = join(folder, 'src/app.module.ts');
    const [line = ''] = use.split('\n');
    const named = readFileSync(application, 'utf8').replace('imports: [', 'imports: [BillingModule, ');
    writeFileSync(application, `${line}\n${named}`);
    startService(folder);

    await page.getByText(/ applied the release/).waitFor({ timeout: 60_000 });
    await picture('3-first-instance');
    const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
    process.stdout.write(
      `snippet after ${seconds(shownAfterMs)}, green after ${seconds(performance.now() - startedAt)}; pictures in ${pictures}\n`,
    );
    expect(complaints).toEqual([]);
  },
);
