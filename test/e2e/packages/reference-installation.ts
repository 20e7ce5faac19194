import { execFileSync } from 'node:child_process';
import { cpSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { vi } from 'vitest';
import { createFolderOnce, linkFolder, withLinkedPackages } from '../../members/locked-packages.js';
import { repositoryRoot } from '../../members/member-process.js';
import { releaseEnvironment } from '../../members/released-program.js';
import { npmInstall } from './new-applications.js';
import { type PackedPackages } from './packed-packages.js';
import { manifestIn, printPeers, withNewestPeers } from './peer-versions.js';
import { adoptPage, stepWith } from './tutorial-pages.js';

/** The rotation story adds a MariaDB data source. */
const mysql = createRequire(import.meta.url)('mysql2/package.json') as { version: string };

/** Copies `examples/adopted-app`. The first spec of a run installs its packages as the tutorial does. */
export async function installReferenceApp(packed: PackedPackages, folder: string): Promise<void> {
  const { code } = await stepWith(adoptPage, 'npm install');
  const flags = '--prefer-offline --no-audit --no-fund --loglevel=error';
  const script = code.replace('npm install', `$& ${flags} mysql2@${mysql.version}`);
  const env = { ...process.env, ...releaseEnvironment, PACKAGES: packed.out };
  const installed = packed.cacheFolder('reference-app');
  await takeTurns(`${installed}.busy`, () =>
    createFolderOnce(installed, (cwd) => {
      copySources(cwd);
      withLinkedPackages(cwd, () => void execFileSync('bash', ['-ec', script], { cwd, env }));
    }),
  );
  copySources(folder);
  linkFolder(join(installed, 'node_modules'), join(folder, 'node_modules'));
}

/** Copies `examples/adopted-app`, and installs it with the newest versions that the SDK's peer ranges allow. */
export async function installWithNewestPeers(packed: PackedPackages, folder: string): Promise<void> {
  copySources(folder);
  rmSync(join(folder, 'package-lock.json'));
  const manifest = manifestIn(folder);
  const dependencies = {
    ...withNewestPeers(manifest.dependencies!),
    '@conclave/client': `file:${packed.tarball('client')}`,
    '@conclave/server': `file:${packed.tarball('server')}`,
  };
  // Jest and PM2 would be most of the installation, and the pages run neither.
  const devDependencies = Object.fromEntries(
    Object.entries(manifest.devDependencies!).filter(([name]) => !/jest|pm2|testing/.test(name)),
  );
  const text = JSON.stringify({ ...manifest, dependencies, devDependencies }, null, 2);
  await writeFile(join(folder, 'package.json'), text);
  npmInstall(folder, '--package-lock-only');
  withLinkedPackages(folder, () => npmInstall(folder));
  printPeers("the tutorial's application", folder);
}

function copySources(folder: string): void {
  const filter = (path: string): boolean => !['node_modules', 'dist', '.env'].includes(basename(path));
  cpSync(join(repositoryRoot, 'examples/adopted-app'), folder, { recursive: true, filter });
}

/** Only avoids duplicate work, and is not a lock. The marker of an interrupted run expires. */
async function takeTurns(marker: string, work: () => void): Promise<void> {
  const age = (): number => Date.now() - (statSync(marker, { throwIfNoEntry: false })?.mtimeMs ?? 0);
  await vi.waitUntil(() => age() > 300_000, { timeout: 900_000, interval: 250 });
  writeFileSync(marker, '');
  try {
    work();
  } finally {
    rmSync(marker, { force: true });
  }
}
