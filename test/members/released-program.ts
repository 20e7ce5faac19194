import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { repositoryRoot } from './member-process.js';

/** Change this after you publish a version. */
export const latestRelease = '26d3cb7';

/** The releases from which CI upgrades. Only full runs build the others. */
export const releasesInCi = ['6c23ad2', latestRelease] as const;

/** The manifests of earlier releases do not opt out of install telemetry, so the environment must. */
export const releaseEnvironment = { SCARF_ANALYTICS: 'false' };

/** False in a shallow clone or a source archive. */
export function hasRelease(commit: string): boolean {
  return spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: repositoryRoot }).status === 0;
}

/** The executable of an earlier release. */
export function releasedProgram(commit: string): string {
  return join(builtRelease(commit), 'bin', 'conclave');
}

/** The URL of the built SDK of an earlier release. */
export function releasedSdk(commit: string): string {
  return pathToFileURL(join(builtRelease(commit), 'libs/client/dist/index.js')).href;
}

/** Builds a release from its own sources and lock file, and caches it in `dist/released`. */
function builtRelease(commit: string): string {
  const folder = join(repositoryRoot, 'dist', 'released', commit);
  const marker = join(folder, 'built');
  if (existsSync(marker)) return folder;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const sources = execFileSync('git', ['archive', commit], { cwd: repositoryRoot, maxBuffer: 2 ** 30 });
  // Tests need neither the console nor the packages of a release, which its `prepare` script would build.
  const options = { cwd: folder, env: { ...process.env, ...releaseEnvironment, CONCLAVE_SKIP_PREPARE: '1' } };
  execFileSync('tar', ['x'], { ...options, input: sources });
  execFileSync('npm', ['ci', '--no-audit', '--no-fund', '--prefer-offline'], options);
  const projects = ['apps/server', 'apps/cli', 'libs/client'].filter((path) =>
    existsSync(join(folder, path)),
  );
  execFileSync(
    process.execPath,
    ['node_modules/typescript/bin/tsc', '-b', '--noCheck', ...projects],
    options,
  );
  mkdirSync(marker);
  return folder;
}
