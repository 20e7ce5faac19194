import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { withLinkedPackages } from './locked-packages.js';
import { repositoryRoot } from './member-process.js';

/** Change this after you publish a version. */
export const latestRelease = '0c23fc1';

/** Version 0.2.0, the last one without job records, outcomes and sign-in restrictions. */
export const release020 = '26d3cb7';

/** The releases from which CI upgrades. Only full runs build the others. */
export const releasesInCi = ['6c23ad2', release020, latestRelease] as const;

/** For installs from a registry. The manifests of earlier releases do not opt out of telemetry, so the environment must. */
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
  const isPacked =
    process.env['CONCLAVE_PACKAGES'] !== undefined && releasesInCi.some((each) => each === commit);
  return join(isPacked ? packedRelease(commit) : builtRelease(commit), 'bin', 'conclave');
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
  const install = ['install', '--no-save', '--no-audit', '--no-fund', '--prefer-offline'];
  withLinkedPackages(folder, () => void execFileSync('npm', install, options));
  const projects = ['apps/server', 'apps/cli', 'libs/client'].filter((path) =>
    existsSync(join(folder, path)),
  );
  const compiler = join(repositoryRoot, 'node_modules/@typescript/native/bin/tsc');
  execFileSync(process.execPath, [compiler, '-b', '--noCheck', ...projects], options);
  mkdirSync(marker);
  return folder;
}

/** These releases load such a package if Node.js finds one, in addition to their bundled copy. */
const bundledPackages = ['@nestjs/common', '@nestjs/core', '@nestjs/platform-fastify', 'fastify', 'rxjs'];

/** Packs a release with its own script, without a console, and returns the folder of its server package. */
export function packedRelease(commit: string): string {
  const cwd = builtRelease(commit);
  const out = join(cwd, 'dist', 'packed');
  const marker = join(out, 'packed');
  if (existsSync(marker)) return join(out, 'server');
  mkdirSync(join(cwd, 'apps/console/dist/site'), { recursive: true });
  execFileSync(process.execPath, ['scripts/pack.mjs', `--out=${out}`], { cwd });
  // A package without exports hides the repository's, as on a server that has only Conclave.
  for (const name of bundledPackages) {
    mkdirSync(join(out, 'node_modules', name), { recursive: true });
    writeFileSync(join(out, 'node_modules', name, 'package.json'), '{ "exports": {} }');
  }
  mkdirSync(marker);
  return join(out, 'server');
}
