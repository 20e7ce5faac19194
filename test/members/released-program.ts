import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Sdk from '@conclave/client';
import { withLinkedPackages } from './locked-packages.js';
import { repositoryRoot } from './member-process.js';

/** The only release that runs next to the current build. Of earlier ones, only the data is tested. */
export const latestVersion = '0.6.0';

/** The commit of `latestVersion`. */
export const latestRelease = 'd1ecf1fe';

/** For installs from a registry. Not every installed project opts out of telemetry, so the environment must. */
export const releaseEnvironment = {
  SCARF_ANALYTICS: 'false',
  NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'],
};

/** False in a shallow clone or a source archive. */
export function hasRelease(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: repositoryRoot }).status === 0;
}

/** The executable of an earlier release. It is packed if today's is, and then starts in a third of the time. */
export function releasedProgram(commit: string): string {
  const isPacked = process.env['CONCLAVE_PACKAGES'] !== undefined;
  return join(isPacked ? join(releasedPackages(commit), 'server') : builtRelease(commit), 'bin', 'conclave');
}

/** The URL of the built SDK of an earlier release. */
export function releasedSdk(commit: string): string {
  return pathToFileURL(join(builtRelease(commit), 'libs/client/dist/index.js')).href;
}

/** Loads the packed SDK of an earlier release. With `import`, Vitest would transform it first. */
export function loadReleasedSdk(commit: string): typeof Sdk {
  return createRequire(import.meta.url)(
    join(releasedPackages(commit), 'client/dist/index.cjs'),
  ) as typeof Sdk;
}

function lockedPackagesOf(project: string): string[] {
  const { packages } = JSON.parse(readFileSync(join(project, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { integrity?: string }>;
  };
  return Object.entries(packages).map(([path, { integrity }]) => `${path} ${integrity}`);
}

/** Fills a folder with the sources of a release, and the packages of its lock file. */
function checkOut(commit: string, folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const sources = execFileSync('git', ['archive', commit], { cwd: repositoryRoot, maxBuffer: 2 ** 30 });
  // Tests need neither the console nor the packages of a release, which its `prepare` script would build.
  const options = { cwd: folder, env: { ...process.env, ...releaseEnvironment, CONCLAVE_SKIP_PREPARE: '1' } };
  execFileSync('tar', ['x'], { ...options, input: sources });
  const installed = new Set(lockedPackagesOf(repositoryRoot));
  if (lockedPackagesOf(folder).every((each) => installed.has(each))) {
    // The links to workspaces are relative, so their copies lead to the release's own.
    const copy = 'mkdir node_modules && cp -al "$0"/node_modules/* node_modules';
    if (spawnSync('sh', ['-c', copy, repositoryRoot], options).status === 0) return;
    rmSync(join(folder, 'node_modules'), { recursive: true, force: true });
  }
  const install = ['install', '--no-save', '--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];
  withLinkedPackages(folder, () => void execFileSync('npm', install, options));
}

/**
 * The folder with the packages `client` and `server` of a release. It runs only the release's bundler, which saves
 * most of the time. The packages have no tarballs, no declarations and no separate bundle for `conclave config get`.
 */
export function releasedPackages(commit: string): string {
  const cwd = join(repositoryRoot, 'dist', 'released', `${commit}-bundled`);
  const out = join(cwd, 'packages');
  const marker = join(out, 'bundled');
  if (existsSync(marker)) return out;
  checkOut(commit, cwd);
  const noDeclarations = `
    import { mkdirSync } from 'node:fs';
    export function packDeclarations({ out }) { mkdirSync(out); return []; }`;
  writeFileSync(join(cwd, 'scripts/pack-declarations.mjs'), noDeclarations);
  writeFileSync(join(cwd, 'scripts/get-bundle.mjs'), 'export const writeGetBundle = () => {};');
  mkdirSync(out, { recursive: true });
  writeEmptyConsole(cwd);
  const { version } = JSON.parse(readFileSync(join(cwd, 'package.json'), 'utf8')) as { version: string };
  writeFileSync(join(out, `conclave-client-${version}.tgz`), '');
  const script = `
    await (await import('./scripts/pack-client.mjs')).stageClient(process.argv[1] + '/client');
    await (await import('./scripts/pack-server.mjs')).stageServer(process.argv[1] + '/server');`;
  execFileSync(process.execPath, ['--input-type=module', '--eval', script, out], { cwd });
  mkdirSync(marker);
  return out;
}

/** Packing reads the console's build, which these tests do not need. */
function writeEmptyConsole(checkout: string): void {
  mkdirSync(join(checkout, 'apps/console/dist/site'), { recursive: true });
  writeFileSync(join(checkout, 'apps/console/dist/modules.json'), '[]');
}

/** Builds a release from its own sources and lock file, and caches it in `dist/released`. */
function builtRelease(commit: string): string {
  const folder = join(repositoryRoot, 'dist', 'released', commit);
  const marker = join(folder, 'built');
  if (existsSync(marker)) return folder;
  checkOut(commit, folder);
  const projects = ['apps/server', 'apps/cli', 'libs/client'];
  const compiler = join(repositoryRoot, 'node_modules/@typescript/native/bin/tsc');
  execFileSync(process.execPath, [compiler, '-b', '--noCheck', ...projects], { cwd: folder });
  mkdirSync(marker);
  return folder;
}

/** Packs a commit with its own script, without a console, and returns the folder with its packages and tarballs. */
export function packedRelease(commit: string): string {
  const cwd = builtRelease(commit);
  const out = join(cwd, 'dist', 'packages');
  const marker = join(out, 'packed');
  if (existsSync(marker)) return out;
  writeEmptyConsole(cwd);
  execFileSync(process.execPath, ['scripts/pack.mjs', `--out=${out}`], { cwd });
  mkdirSync(marker);
  return out;
}
