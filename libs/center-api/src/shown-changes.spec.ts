import { expect, it } from 'vitest';
import { type ChangedValue, type SecretChange } from './namespace.js';
import { replacedSecrets } from './shown-changes.js';

const secret = (secretChange: SecretChange): ChangedValue => ({
  path: secretChange,
  isSecret: true,
  secretChange,
});

it('names the secrets that have a value before and after a change, unless only their key differs', () => {
  const kinds = ['added', 'changed', 'removed', 'encrypted', 'decrypted', 'reencrypted'] as const;
  const changes = [...kinds.map(secret), { path: 'plain', before: 1, after: 2 }];
  expect(replacedSecrets([{ changes }])).toEqual(['changed', 'encrypted', 'decrypted']);
});

it('names each replaced secret once, also in a list and in a stored change without a kind', () => {
  const list: ChangedValue = { path: 'list', isSecret: true, items: [secret('changed'), secret('added')] };
  const changes = [list, { path: 'older', isSecret: true } as const];
  expect(replacedSecrets([{ changes }, { changes }])).toEqual(['changed', 'older']);
});
