import { expect, it } from 'vitest';
import { parseDocument } from './formats/document.js';
import { valueAt } from './formats/path-resolver.js';
import { overlay } from './overlay.js';
import { readValue } from './read-value.js';

const document = parseDocument(
  'yaml',
  'hosts: [a, {db.name: b}]\nretry.max: 5\nretry: {pause: 1}\nlog: info\nlog.db: {level: debug}\nmail.tls.on: true',
);

it.each([
  ['hosts.0', 'a'],
  ['hosts.1.db.name', 'b'],
  ['retry.max', 5],
  ['retry\\.pause', 1],
  ['retry', { max: 5, pause: 1 }],
  ['log', 'info'],
  ['log.db.level', 'debug'],
  ['mail', { tls: { on: true } }],
  ...['hosts.2', 'hosts.01', 'hosts.length', 'log.0', 'constructor', '__proto__'].map(
    (path): [string, undefined] => [path, undefined],
  ),
])('%s is %j in the document and for an application', (path, value) => {
  expect(readValue(document, path)).toEqual(value);
  expect(valueAt(overlay([{ document, origin: '' }]).tree, path)).toEqual(value);
});
