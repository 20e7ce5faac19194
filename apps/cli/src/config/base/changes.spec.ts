import { expect, it } from 'vitest';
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
