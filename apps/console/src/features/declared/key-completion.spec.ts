import { type DocumentFormat } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { completeKey } from './key-completion.js';

const keys = ['db.pool.max', 'db.host', 'list.*.password'].map((path) => ({ path }));

it.each<[DocumentFormat, string, string | undefined]>([
  ['properties', 'a=1\n  db.', 'db.|db.pool.max db.host'],
  ['properties', 'a=db', undefined],
  ['yaml', 'db: # main\n  host: a\n\n  pool:\n# note\n    m', 'm|max'],
  ['yaml', 'db:\n  pool:\n    max: 1\n  h', 'h|pool.max host'],
  ['yaml', 'db: |\n  h', undefined],
  ['yaml', 'db:\n  host: h', undefined],
  ['json', '{"a": ["}"], "db": {"host": "\\"", "p', 'p|pool.max host'],
  ['json', '{"db": {"host": "p', undefined],
  ['json', '{"db": ["a", "p', undefined],
  ['text', 'd', undefined],
])('completes keys in %s after %j', (format, before, expected) => {
  const found = completeKey(format, before, keys);
  expect(found && `${before.slice(found.from)}|${found.options.map(({ label }) => label).join(' ')}`).toBe(
    expected,
  );
});
