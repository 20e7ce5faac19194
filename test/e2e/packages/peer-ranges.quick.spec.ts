import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { applications } from './new-applications.js';
import { manifestIn, type Packages, peerRanges } from './peer-versions.js';

/** Before 1.0.0, the minor version is the one that breaks programs. Undefined for a range without a single major version. */
function majorOf(range: string): string | undefined {
  return /^[\^~]?(0\.\d+|[1-9]\d*)[.\d]*$/.exec(range)?.[1];
}

const installations: readonly Packages[] = [
  manifestIn(repositoryRoot).devDependencies!,
  manifestIn(join(repositoryRoot, 'examples/adopted-app')).dependencies!,
  ...applications.map(({ packages }) => packages),
];

function untestedParts(name: string, range: string): readonly string[] {
  const tested = installations.flatMap((packages) => majorOf(packages[name] ?? '') ?? []);
  return range.split(' || ').filter((part) => !tested.includes(majorOf(part) ?? part));
}

it.for(Object.entries(peerRanges))('a test installs every major version of the peer %s', ([name, range]) => {
  expect(untestedParts(name, range)).toEqual([]);
});

it.for(['*', '>=8.0.0', '^7.0.0'])('finds the untested versions in the range %s', (range) => {
  expect(untestedParts('pg', `^8.0.0 || ${range}`)).toEqual([range]);
});
