import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';

const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };

const manifests = ['apps/center', 'apps/server']
  .concat(readdirSync(join(repositoryRoot, 'libs')).map((name) => `libs/${name}`))
  .map((folder) => `${folder}/package.json`);
const installGuides = [
  'apps/server/README.md',
  'docs/getting-started/installation.md',
  'docs/operations/backup.md',
  'docs/operations/maintenance.md',
  'docs/operations/production.md',
  'libs/client/README.md',
];

it.each<readonly [string, RegExp]>([
  ...manifests.map((path) => [path, /(?<="(?:version|@conclave\/[\w-]+)": ")[^"]+/g] as const),
  ...installGuides.map((path) => [path, /(?<=conclave-(?:client|server)-)[\d.]+(?=\.tgz)/g] as const),
  ['package-lock.json', /(?<="name": "@?conclave[^"]*",\s+"version": ")[^"]+/g],
  ['docker/helm/conclave/Chart.yaml', /(?<=^(?:version|appVersion): ).+/gm],
])('%s has the current version', (path, versions) => {
  expect([...new Set(read(path).match(versions))]).toEqual([version]);
});

it('CHANGELOG.md has a section for the current version', () => {
  const newest = /(?<=^## )(?!Unreleased$).+/m.exec(read('CHANGELOG.md'))?.[0];
  expect(newest).toBe(version);
});
