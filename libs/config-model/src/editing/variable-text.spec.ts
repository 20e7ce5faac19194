import { expect, it } from 'vitest';
import { keepsAsText, keepsJsonAsText } from './variable-text.js';

it.each([
  ['main', 'A: x\ndb: { host: h }', 'A={"a":1}', true],
  ['main', 'A: x', 'A=[1]', true],
  ['main', 'A: x', 'B={"a":1}', true],
  ['env', '', 'B={"a":1}', true],
  ['main', 'account: \'{"a":0}\'', 'account={"a":1}', true],
  ['main', 'A: x\nB: y\naccount: ""', 'account={"a":1}', true],
  ['main', '', 'B={"a":1}', false],
  ['main', 'mail: off', 'mail={"a":1}', false],
  ['main', 'db: { host: h }', 'B={"a":1}', false],
  ['env', 'A: { a: 0 }', 'A={"a":1}', false],
  ['env', 'A.a: 0\nB: 1\nC: 2', 'A={"a":1}', false],
  ['env', 'A: x', 'B=[1]', false],
  ['env', 'A: x', 'A.b={"a":1}', false],
  ['env', 'A: x', 'A={"a":"enc:v1:k:x"}', false],
  ['env', 'A: [', 'A={"a":1}', false],
])('in %s with %j, %s stays text: %s', (namespace, content, assignment, expected) => {
  const [path = '', text = ''] = assignment.split('=');
  expect(keepsJsonAsText(namespace, { format: 'yaml', content })(path, text)).toBe(expected);
});

it.each([
  ['A: "false"\ndb: { host: h }', 'A=true', true],
  ['A: ""', 'A=5', true],
  ['A: x', 'A=null', true],
  ['A: x\nB: y\nhttp_port: "80"', 'http_port=81', true],
  ['A: x', 'A="5"', false],
  ['A: 4', 'A=5', false],
  ['A: x', 'B=5', false],
  ['retries: many', 'retries=5', false],
  ['A: { B: x }', 'A.B=5', false],
])('with %j, %s is stored as it was typed: %s', (content, assignment, expected) => {
  const [path = '', text = ''] = assignment.split('=');
  expect(keepsAsText('main', { format: 'yaml', content })(path, text)).toBe(expected);
});
