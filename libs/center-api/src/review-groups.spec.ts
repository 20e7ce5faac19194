import { describe, expect, it } from 'vitest';
import { type EffectiveChange, type LeafChange } from './namespace.js';
import { type PreflightGroup } from './preflight.js';
import { effectGroups, mergedPreflightGroups } from './review-groups.js';

describe('effectGroups', () => {
  const level = { path: 'level', before: 'info', after: 'debug' };
  const mode = { path: 'mode', before: 'usual' };
  const base = { app: 'platform', namespace: 'common' };
  const documents = [{ ...base, changes: [level, mode] }];
  const main = (app: string): typeof base => ({ app, namespace: 'main' });
  const effect = (app: string, ...changes: LeafChange[]): EffectiveChange => ({
    ...main(app),
    changes,
    inherits: true,
  });

  it('lists equal effects once, after the exceptions, which keep only what differs', () => {
    const fallback = { ...mode, after: 'fallback' };
    const effective = [
      effect('a', level, mode),
      effect('b', level, mode),
      effect('pinned-1', mode),
      effect('pinned-2', mode),
      effect('special', level, fallback),
    ];
    const reach = { apps: 6, hiddenApps: 0, instances: 0, unchanged: [main('own')] };
    expect(effectGroups({ documents, effective, reach })).toMatchObject([
      { kind: 'different', namespaces: [main('special')], changes: [fallback], samePaths: ['level'] },
      {
        kind: 'different',
        namespaces: [main('pinned-1'), main('pinned-2')],
        changes: [],
        unchangedPaths: ['level'],
      },
      { kind: 'unchanged', namespaces: [main('own')] },
      { kind: 'same', namespaces: [main('a'), main('b')], changes: [] },
    ]);
  });

  it("omits a document's own effect only if it repeats the diff, also of lists and secrets", () => {
    const secret = { path: 'token', isSecret: true, secretChange: 'changed' } as const;
    const rotated = { path: 'pin', isSecret: true, secretChange: 'reencrypted' } as const;
    const own = [
      { ...main('a'), changes: [{ path: 'hosts', before: ['x'], after: ['y'] }, secret, rotated] },
    ];
    const item = { path: 'hosts.0', before: 'x', after: 'y' };
    expect(effectGroups({ documents: own, effective: [effect('a', item, secret)] })).toEqual([]);
    expect(effectGroups({ documents: own, effective: [effect('a', item, secret, level)] })).toMatchObject([
      { changes: [level] },
    ]);
  });

  it('calls neither an incomplete effect the same, nor its missing paths unchanged', () => {
    const effective = [{ ...effect('a', level), isPartial: true } as const];
    expect(effectGroups({ documents, effective })).toMatchObject([
      { kind: 'different', isPartial: true, unchangedPaths: [] },
    ]);
  });

  it('distinguishes a removal from a null', () => {
    const toNull = { ...mode, after: null };
    expect(effectGroups({ documents, effective: [effect('a', level, toNull)] })).toMatchObject([
      { changes: [toNull] },
    ]);
  });
});

describe('mergedPreflightGroups', () => {
  const group = (app: string, message?: string): PreflightGroup => ({
    app,
    isOtherApp: true,
    instances: 2,
    state: message === undefined ? 'passed' : 'rejected',
    checkedBy: [`${app}-1`],
    violations: message === undefined ? [] : [{ namespace: `${app}/main`, message, isNew: true }],
  });

  it('merges many equal results, and keeps the exceptions in front', () => {
    const [passing, rejecting] = [[...'abcd'], [...'efgh']];
    const groups = [...passing.map((app) => group(app)), ...rejecting.map((app) => group(app, 'too low'))];
    expect(mergedPreflightGroups([...groups, group('odd', 'too high')])).toMatchObject([
      group('odd', 'too high'),
      { apps: rejecting, instances: 8, violations: [{ message: 'too low' }] },
      { apps: passing, instances: 8, state: 'passed' },
    ]);
  });

  it('counts hidden apps, and never merges them with named ones', () => {
    const hidden = [0, 0, 1].map((hiddenIndex) => ({ ...group(':hidden'), hiddenIndex }));
    expect(mergedPreflightGroups([...hidden, ...[...'abcd'].map((app) => group(app))])).toMatchObject([
      { hiddenApps: 2, instances: 6 },
      { apps: [...'abcd'], instances: 8 },
    ]);
  });

  it('leaves a few apps as they are', () => {
    const groups = [...'abc'].map((app) => group(app));
    expect(mergedPreflightGroups(groups)).toEqual(groups);
  });
});
