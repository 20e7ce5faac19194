import { describe, expect, it } from 'vitest';
import { effectiveLines } from './changes.js';

it('prints the reach, then the exceptions, then the repeated effect without its values', () => {
  const [level, mode] = [
    { path: 'level', after: 'debug' },
    { path: 'mode', before: 'usual' },
  ];
  const effective = [
    { app: 'mail', namespace: 'main', changes: [level, mode], inherits: true },
    { app: 'shop', namespace: 'main', changes: [level, mode], inherits: true },
    { app: 'odd', namespace: 'main', changes: [{ ...mode, after: 'fallback' }], inherits: true },
  ] as const;
  const documents = [{ app: 'platform', namespace: 'common', changes: [level, mode] }];
  const reach = { apps: 6, hiddenApps: 2, instances: 1, unchanged: [{ app: 'own', namespace: 'main' }] };
  expect(effectiveLines({ documents, effective, reach })).toEqual([
    'reaches 6 apps and 1 running instance; you cannot view 2 of the apps',
    'effective values of odd/main, after inheritance',
    '  ~ mode  "usual" → "fallback"',
    '  unchanged: level',
    'no value changes in own/main',
    'change inherited in full by 2 namespaces (mail/main, shop/main)',
  ]);
});

describe('the paths that change as in a released document', () => {
  const own = [
    { path: 'mode', after: 'fast' },
    { path: 'token', after: 'abc' },
  ];
  const level = { path: 'level', after: 'info' };
  const main = { app: 'shop', namespace: 'main' };
  const base = { app: 'shop', namespace: 'base', changes: [level] };
  const effective = [{ ...main, changes: [level, ...own], inherits: true }] as const;

  it('are not called inherited in the namespace that has changed them and added a base', () => {
    expect(effectiveLines({ documents: [{ ...main, changes: own }], effective })).toEqual([
      'effective values of shop/main, after inheritance',
      '  + level  "info"',
      '  change inherited: level; changed in the namespace itself: mode, token',
    ]);
  });

  it('are separated by origin if a namespace is released with its base', () => {
    expect(effectiveLines({ documents: [base, { ...main, changes: own }], effective }).at(-1)).toBe(
      '  change inherited: level; changed in the namespace itself: mode, token',
    );
  });

  it('are called inherited if only the base has changed them', () => {
    const documents = [{ ...base, changes: [level, ...own] }];
    const inheriting = [{ ...main, changes: own, inherits: true }] as const;
    expect(effectiveLines({ documents, effective: inheriting }).slice(1)).toEqual([
      '  unchanged: level',
      '  change inherited: mode, token',
    ]);
  });
});
