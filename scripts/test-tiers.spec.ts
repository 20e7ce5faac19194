import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { expectedSkips } from './expected-skips.mjs';
import { linkBaseTools, missingPackages, systemTools } from './system-tools.mjs';
import { findSpecs, groupByLoad, overrides, startedFirst, tierOf } from './test-tiers.mjs';

const root = resolve(import.meta.dirname, '..');
const specs = findSpecs(root);

describe('tiers', () => {
  it.each([
    ['libs/new/src/parser.spec.ts', 'quick'],
    ['apps/console/src/page.spec.tsx', 'quick'],
    ['test/new/feature.spec.ts', 'system'],
    ['test/robustness/storage-faults/new.spec.ts', 'faults'],
  ])('assign the unlisted spec %s to %s', (spec, tier) => {
    expect(tierOf(spec)).toBe(tier);
  });

  it('have no stale or overlapping overrides', () => {
    const prefixes = Object.values(overrides).flat();
    expect(prefixes.filter((prefix) => !specs.some((spec) => spec.startsWith(prefix)))).toEqual([]);
    expect(specs.filter((spec) => prefixes.filter((prefix) => spec.startsWith(prefix)).length > 1)).toEqual(
      [],
    );
  });

  it.each([
    ['system', 'test/e2e/center/stories/releasing.spec.ts', 'test/e2e/center/trial.spec.ts'],
    ['extended', 'test/e2e/cluster/first-start.spec.ts', 'test/simulator/cluster.spec.ts'],
  ] as const)('separate the specs of %s that start clusters, and omit none', (tier, cluster, other) => {
    const { clusters, others } = groupByLoad(root, tier);
    expect(clusters).toContain(cluster);
    expect(others).toContain(other);
    expect([...clusters, ...others].sort()).toEqual(specs.filter((spec) => tierOf(spec) === tier).sort());
  });

  it('start only specs first that exist', () => {
    expect(specs).toEqual(expect.arrayContaining(startedFirst));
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
