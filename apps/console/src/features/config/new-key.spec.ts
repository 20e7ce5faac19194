import { type ConfigValue, type DocumentFormat } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { newPathOf, pathsReplacedBy } from './new-key.js';

it.each([
  ['timeout ', 'timeout'],
  ['hosts.db\\.example', 'hosts.db\\.example'],
  ['a..b', undefined],
  ['a.', undefined],
  ['a. b', undefined],
  [' ', undefined],
  ['c:\\dir', undefined],
])('reads the key %j as %j', (text, path) => expect(newPathOf(text)).toBe(path));

it.each<[DocumentFormat, string, string, ConfigValue, string[], string[]]>([
  ['yaml', 'mail:\n  host: a\n  port: 1\n', 'mail', 'off', [], ['mail.host', 'mail.port']],
  ['yaml', 'retry.max: 1\n', 'retry.max', 2, [], ['retry.max']],
  ['yaml', 'hosts: [a]\n', 'hosts.0', 'b', [], ['hosts']],
  ['yaml', 'hosts: [a]\n', 'hosts.1', 'b', [], []],
  ['yaml', 'log.db: debug\n', 'log', 'info', [], []],
  ['yaml', '', 'mail', 'off', ['mail.host', 'mailer'], ['mail.host']],
  ['yaml', '', 'mail.host', 'a', ['mail'], ['mail']],
  ['properties', 'mail.host=a\n', 'mail', 'off', ['mail.port'], []],
])(
  'in the %s %j, the key %s with %j next to %j replaces %j',
  (format, content, path, value, others, paths) => {
    expect(pathsReplacedBy(path, value, { format, content }, others)).toEqual(paths);
  },
);
