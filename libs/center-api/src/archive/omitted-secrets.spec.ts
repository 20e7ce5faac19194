import { parseStored } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { withOmittedSecrets } from './omitted-secrets.js';

const yaml = (text: string) =>
  ({ format: 'yaml', content: text.replace(/ENC(\d)/g, '"enc:v1:dk-0123456789abcdef:$1"') }) as const;
const hosts = 'l: [{ h: a, t: 1, p: ENC1 }, { h: b, t: 1, p: ENC2 }]';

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
])('an import handles %s', (_, existing, file, expected, kept, removed) => {
  const result = withOmittedSecrets(yaml(file), yaml(existing));
  expect(result).toMatchObject({ kept, removed });
  expect(parseStored('yaml', result.content).tree).toEqual(parseStored('yaml', yaml(expected).content).tree);
});

it('rejects a file that has no place for an omitted secret', () => {
  expect(() => withOmittedSecrets({ format: 'text', content: 'url' }, yaml('db: { p: ENC1 }'))).toThrow(
    'omits secrets (db.p)',
  );
});
