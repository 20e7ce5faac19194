import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';

export type Packages = Readonly<Record<string, string>>;

interface Manifest {
  readonly version: string;
  readonly dependencies?: Packages;
  readonly devDependencies?: Packages;
  readonly peerDependencies?: Packages;
}

export function manifestIn(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}

/** The ranges of the SDK's peers from other makers. Without a lock file, npm selects the newest version of each. */
export const peerRanges: Packages = Object.fromEntries(
  Object.entries(manifestIn(join(repositoryRoot, 'libs/client')).peerDependencies ?? {}).filter(
    ([name]) => !name.startsWith('@conclave/'),
  ),
);

/** Gives the SDK's peers their whole range. Nest's other packages have the major version of its core. */
export function withNewestPeers(packages: Packages): Packages {
  const newestCore = peerRanges['@nestjs/core'].split(' || ').at(-1)!;
  return Object.fromEntries(
    Object.entries(packages).map(([name, version]) => [
      name,
      peerRanges[name] ?? (name.startsWith('@nestjs/') ? newestCore : version),
    ]),
  );
}

/** Prints the installed peers, so that a failure can be traced to a new version. */
export function printPeers(title: string, folder: string): void {
  const { dependencies = {} } = manifestIn(folder);
  const installed = Object.keys(peerRanges)
    .filter((name) => name in dependencies)
    .map((name) => `${name} ${manifestIn(join(folder, 'node_modules', name)).version}`);
  process.stdout.write(`Peers of ${title}: ${installed.join(', ')}\n`);
}
