import { parseStored } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { withOmittedSecrets } from './omitted-secrets.js';

const yaml = (text: string) =>
  ({ format: 'yaml', content: text.replace(/ENC(\d)/g, '"enc:v1:dk-0123456789abcdef:$1"') }) as const;
const hosts = 'l: [{ h: a, t: 1, p: ENC1 }, { h: b, t: 1, p: ENC2 }]';
const typed = 'l: [{ t: pg, h: a, n: 1, p: ENC1 }, { t: pg, h: b, n: 2, p: ENC2 }]';

it.each([
  ['a missing key', 'db: { h: a, p: ENC1 }', 'db: { h: b }', 'db: { h: b, p: ENC1 }', ['db.p'], []],
  ['an empty value', 'p: ENC1', 'p: ""', 'p: ENC1', ['p'], []],
  ['a replaced value', 'p: ENC1', 'p: x', 'p: x', [], []],
  ['a missing list', 'l: [x, ENC1]', 'a: 1', '{ a: 1, l: [x, ENC1] }', ['l'], []],
  [
    'moved items',
    hosts,
    'l: [{ h: b, t: 2 }, { h: a, t: 1 }]',
    'l: [{ h: b, t: 2, p: ENC2 }, { h: a, t: 1, p: ENC1 }]',
    ['l.1.p', 'l.0.p'],
    [],
  ],
  ['a renamed item', 'l: [{ h: a, p: ENC1 }]', 'l: [{ h: b }]', 'l: [{ h: b, p: ENC1 }]', ['l.0.p'], []],
  ['a removed item', hosts, 'l: [{ h: b, t: 1 }]', 'l: [{ h: b, t: 1, p: ENC2 }]', ['l.0.p'], ['l.0']],
  [
    'a removed and a changed item with the same first field',
    typed,
    'l: [{ t: pg, h: b, n: 9 }]',
    'l: [{ t: pg, h: b, n: 9, p: ENC2 }]',
    ['l.0.p'],
    ['l.0'],
  ],
  [
    'swapped settings',
    typed,
    'l: [{ t: pg, h: a, n: 2 }, { t: pg, h: b, n: 1 }]',
    'l: [{ t: pg, h: a, n: 2, p: ENC1 }, { t: pg, h: b, n: 1, p: ENC2 }]',
    ['l.0.p', 'l.1.p'],
    [],
  ],
  [
    'one of two items renamed in place',
    typed,
    'l: [{ t: pg, h: a, n: 1 }, { t: pg, h: c, n: 3 }]',
    'l: [{ t: pg, h: a, n: 1, p: ENC1 }, { t: pg, h: c, n: 3, p: ENC2 }]',
    ['l.0.p', 'l.1.p'],
    [],
  ],
  [
    'a moved item with a new description',
    'l: [{ host: a, d: x, p: ENC1 }, { host: b, d: y, p: ENC2 }]',
    'l: [{ host: b, d: z }]',
    'l: [{ host: b, d: z, p: ENC2 }]',
    ['l.0.p'],
    ['l.0'],
  ],
  [
    'an ambiguous item with its own value',
    typed,
    'l: [{ h: c, n: 2, p: x }]',
    'l: [{ h: c, n: 2, p: x }]',
    [],
    ['l.0', 'l.1'],
  ],
])('an import handles %s', (_, existing, file, expected, kept, removed) => {
  const result = withOmittedSecrets(yaml(file), yaml(existing));
  expect(result).toMatchObject({ kept, removed });
  expect(parseStored('yaml', result.content).tree).toEqual(parseStored('yaml', yaml(expected).content).tree);
});

it.each([
  ['only a setting is the same', typed, 'l: [{ t: pg, h: c, n: 2 }]', 'l.1'],
  ['one is renamed and another has moved', typed, 'l: [{ t: pg, h: c, n: 2 }, { t: pg, h: a, n: 1 }]', 'l.1'],
  [
    'two fields disagree',
    'l: [{ name: main, node: a, p: ENC1 }, { name: copy, node: b, p: ENC2 }]',
    'l: [{ name: main, node: b }, { name: copy, node: a }]',
    'l.0, l.1',
  ],
  [
    'two IDs swap their roles',
    'l: [{ id: 1, role: primary, p: ENC1 }, { id: 2, role: replica, p: ENC2 }]',
    'l: [{ id: 1, role: replica }, { id: 2, role: primary }]',
    'l.0, l.1',
  ],
  [
    'two ports of one host swap their roles',
    'l: [{ host: a, port: 1, role: primary, p: ENC1 }, { host: a, port: 2, role: replica, p: ENC2 }]',
    'l: [{ host: a, port: 1, role: replica }, { host: a, port: 2, role: primary }]',
    'l.0, l.1',
  ],
  [
    'another address has the same user',
    'l: [{ ip: a, user: root, p: ENC1 }, { ip: b, user: admin, p: ENC2 }]',
    'l: [{ ip: c, user: root }]',
    'l.0',
  ],
  [
    'items differ only in their secrets',
    'l: [{ h: a, p: ENC1 }, { h: a, p: ENC2 }]',
    'l: [{ h: a }]',
    'l.0, l.1',
  ],
])('rejects list items if %s', (_, existing, file, items) => {
  expect(() => withOmittedSecrets(yaml(file), yaml(existing))).toThrow(
    `the stored ${items}; put the secrets`,
  );
});

it('rejects a file that has no place for an omitted secret', () => {
  expect(() => withOmittedSecrets({ format: 'text', content: 'url' }, yaml('db: { p: ENC1 }'))).toThrow(
    'omits secrets (db.p)',
  );
});
