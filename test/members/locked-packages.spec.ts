import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withLinkedPackages } from './locked-packages.js';

type Packages = Readonly<Record<string, object>>;

const manifestOf = (project: string, name: string): string =>
  join(project, 'node_modules', name, 'package.json');

function createProject(packages: Packages): string {
  const project = mkdtempSync(join(tmpdir(), 'conclave-linked-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const entries = Object.entries(packages).map(([name, entry]) => [`node_modules/${name}`, entry] as const);
  writeFileSync(
    join(project, 'package-lock.json'),
    JSON.stringify({ packages: Object.fromEntries(entries) }),
  );
  return project;
}

/** Does what npm does. Returns the packages that it had to unpack. */
function install(project: string, packages: Packages): string[] {
  const missing = Object.keys(packages).filter((name) => !existsSync(manifestOf(project, name)));
  for (const name of missing) {
    mkdirSync(join(project, 'node_modules', name), { recursive: true });
    writeFileSync(manifestOf(project, name), '{}');
  }
  cpSync(join(project, 'package-lock.json'), join(project, 'node_modules/.package-lock.json'));
  return missing;
}

it('links only identical packages that npm does not change, also from an earlier installation', () => {
  const own = {
    same: { integrity: '1', bin: { tool: 'package.json' } },
    old: { integrity: '2' },
    built: { integrity: '3', hasInstallScript: true },
  };
  const checkout = createProject(own);
  install(checkout, own);
  const wanted = { ...own, old: { integrity: '4' } };
  const [first, second] = [createProject(wanted), createProject(wanted)];
  const unpacked: string[][] = [];
  for (const project of [first, second])
    withLinkedPackages(project, () => void unpacked.push(install(project, wanted)), checkout);
  expect(unpacked).toEqual([['old', 'built'], ['built']]);
  expect(existsSync(join(second, 'node_modules/.bin/tool'))).toBe(true);
  const fileOf = (project: string, name: string): number => statSync(manifestOf(project, name)).ino;
  expect([fileOf(second, 'same'), fileOf(second, 'old')]).toEqual([
    fileOf(checkout, 'same'),
    fileOf(first, 'old'),
  ]);
});
