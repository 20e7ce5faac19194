import { expect, it } from 'vitest';
import { exposedValues } from './exposed-values.js';
import { secretsOf } from './secret-values.js';

const yaml = (text: string) =>
  ({ format: 'yaml', content: text.replaceAll('ENC', '"enc:v1:dk-0123456789abcdef:x"') }) as const;
const variables = 'e: [{ name: HOST, value: h }, { name: PW, value: ENC }]';

it.each([
  ['another spelling', 'a: { b: ENC }', 'a.b: 1', ['a\\.b']],
  ['no empty value', '{ a: ENC, b: ENC }', '{ a: "", b: null }', []],
  ['a map in place of a secret', 'a: ENC', 'a: { b: x, c: [y] }', ['a.b', 'a.c.0']],
  ['a string in place of a list', 'a: [ENC]', 'a: x', ['a']],
  ['a new item', 'l: [{ h: a, p: ENC }]', 'l: [{ h: b, p: x }, { h: a, p: ENC }]', ['l.0.p']],
  ['a moved item', variables, 'e: [{ name: PW, value: x }, { name: HOST, value: y }]', ['e.0.value']],
  ['no new item next to a secret', variables, 'e: [{ name: N, value: x }, { name: PW, value: ENC }]', []],
  ['a replaced argument', 'a: [-p, ENC]', 'a: [-p, x]', ['a.1']],
  ['no argument next to a secret', 'a: [-p, ENC]', 'a: [-v, -q, -p, ENC]', []],
])('finds %s', (_, encrypted, plain, paths) => {
  const secrets = secretsOf(yaml(encrypted));
  expect([...exposedValues(yaml(plain), secrets).keys()]).toEqual(paths);
  expect(exposedValues(yaml(encrypted), secrets).size).toBe(0);
});
