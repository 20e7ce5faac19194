import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';
import { afterAll, describe, expect, it } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';
import { releaseEnvironment } from '../members/released-program.js';

// Only the function that decides whether to report is called. It has no access to the network.
const scarf = createRequire(import.meta.url)('@scarf/scarf/report.js') as {
  processDependencyTreeOutput(
    report: () => void,
    decline: (reason: Error) => void,
  ): (error: null, tree: string) => void;
};
const read = (path: string) => readFileSync(join(repositoryRoot, path), 'utf8');
const manifest = JSON.parse(read('package.json')) as object;
const home = mkdtempSync(join(tmpdir(), 'conclave-telemetry-'));
afterAll(() => rmSync(home, { recursive: true }));

/** Lays out the manifests of an installation, and returns what Scarf decides for npm's view of it. */
function decisionFor(manifests: Record<string, object>): Promise<string> {
  const root = mkdtempSync(join(home, 'project-'));
  for (const [folder, content] of Object.entries(manifests)) {
    mkdirSync(join(root, folder), { recursive: true });
    writeFileSync(join(root, folder, 'package.json'), JSON.stringify(content));
  }
  for (const name of ['@nestjs/swagger', 'swagger-ui-dist', '@scarf/scarf']) {
    const path = join('node_modules', name, 'package.json');
    cpSync(join(repositoryRoot, path), join(root, path));
  }
  const list = ['ls', '@scarf/scarf', '--json', '--long', '--offline', '--no-update-notifier'];
  const { stdout } = spawnSync('npm', list, { cwd: root, encoding: 'utf8' });
  return new Promise((resolve) => {
    scarf.processDependencyTreeOutput(
      () => resolve('report'),
      ({ message }) => resolve(message),
    )(null, stdout);
  });
}

describe('install telemetry', () => {
  const application = { name: 'shop', version: '1.0.0', dependencies: { conclave: '*' } };

  it.each([
    ['a checkout', (own: object) => ({ '.': own })],
    [
      'a project that installs the repository, even if Swagger became a runtime dependency',
      (own: object) => ({
        '.': application,
        'node_modules/conclave': { ...own, dependencies: { '@nestjs/swagger': '*' } },
      }),
    ],
  ])('is disabled in %s', async (_name, layout) => {
    expect(await decisionFor(layout(manifest))).toMatch(/disabled via a package\.json/);
    expect(await decisionFor(layout({ ...manifest, scarfSettings: undefined }))).toBe('report');
  });

  it('cannot come from any install script, where npm supports `allowScripts`', () => {
    const { packages } = JSON.parse(read('package-lock.json')) as {
      packages: Record<string, { hasInstallScript?: boolean }>;
    };
    const denials = Object.keys(packages)
      .filter((path) => packages[path].hasInstallScript)
      .map((path) => [path.split('node_modules/').at(-1), false]);
    expect(manifest).toHaveProperty('allowScripts', Object.fromEntries(denials));
  });

  it('is disabled in the image and in builds of earlier releases, by a variable that Scarf reads', () => {
    const [[name, value]] = Object.entries(releaseEnvironment);
    const [optOut] = /const userHasOptedOut = .*?\n}/s.exec(read('node_modules/@scarf/scarf/report.js'))!;
    expect(optOut).toContain(`process.env.${name} === '${value}'`);
    expect(read('docker/Dockerfile').split('npm ci')[0]).toContain(`\nENV ${name}=${value}\n`);
  });
});
