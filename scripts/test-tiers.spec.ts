import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { expectedSkips } from './expected-skips.mjs';
import { linkBaseTools, missingPackages, systemTools } from './system-tools.mjs';
import { findSpecs, specsOf, tierOf, tiers } from './test-tiers.mjs';

const root = resolve(import.meta.dirname, '..');
const specs = findSpecs(root);

describe('tiers', () => {
  it.each([
    ['libs/new/src/parser.spec.ts', 'quick'],
    ['apps/console/src/page.spec.tsx', 'quick'],
    ['test/new/feature.spec.ts', 'system'],
    ['test/robustness/storage-faults/new.spec.ts', 'faults'],
    ['test/simulator/new.spec.ts', 'simulation'],
    ['test/simulator/mutants/new.spec.ts', 'mutants'],
    ['test/upgrade/old.full.spec.ts', 'upgrade'],
    ['test/e2e/upgrade.spec.ts', 'system'],
    ['apps/server/src/upgrade/new.spec.ts', 'quick'],
    ['libs/new/src/parser.system.spec.ts', 'system'],
    ['test/simulator/new.quick.spec.ts', 'quick'],
    ['test/new/feature.faults.full.spec.ts', 'faults'],
  ])('assign %s to %s', (spec, tier) => {
    expect(tierOf(spec)).toBe(tier);
  });

  it('have every spec once, and omit only the full specs from an ordinary run', () => {
    const all = (isFull: boolean) => tiers.flatMap((tier) => specsOf(root, tier, isFull)).sort();
    expect(all(true)).toEqual(specs.toSorted());
    expect(all(false)).toEqual(specs.filter((spec) => !spec.endsWith('.full.spec.ts')).sort());
  });

  it.each([
    'engine/raft',
    'engine/wal',
    'engine/mvcc',
    'engine/replica',
    'engine/snapshot',
    'client/src/concurrency',
    'center/src/pipeline',
  ])('keep all of %s in npm test', (folder) => {
    const core = specs.filter((spec) => spec.includes(`/${folder}/`));
    expect(new Set(core.map(tierOf))).toEqual(new Set(['quick']));
  });

  it('expect skips only in specs that exist', () => {
    expect(expectedSkips({ isFull: false, isRoot: true }).filter(([spec]) => !specs.includes(spec))).toEqual(
      [],
    );
  });
});

describe('system tools', () => {
  it('include every executable that a spec in CI looks for', () => {
    const used = specs
      .flatMap((spec) => [
        ...readFileSync(join(root, spec), 'utf8').matchAll(/(?:hasProgram|isInstalled)\('(.+?)'/g),
      ])
      .map(([, name]) => name);
    // etcdutl only replaces etcdctl from etcd 3.5 on, and Patroni is used only in full runs.
    expect(used.filter((name) => !(name in systemTools))).toEqual(['etcdutl', 'patroni']);
  });

  it('are reported by package when missing', () => {
    const tools = { sh: 'a', 'conclave-absent': 'b', '/b*/sh': 'c', '/conclave-absent/*': 'd' };
    expect(missingPackages(tools)).toEqual(['b', 'd']);
  });

  it('are not on the PATH of the quick tier', () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-tools-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const env = { PATH: linkBaseTools(folder) };
    const names = ['node', ...Object.keys(systemTools).filter((name) => !name.startsWith('/'))];
    expect(
      names.filter((name) => spawnSync('sh', ['-c', `command -v ${name}`], { env }).status === 0),
    ).toEqual(['node']);
  });
});
