import { SecretPaths } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { readPaste } from './paste-reading.js';

it('expands pasted references on request, and encrypts the values that include a secret', () => {
  const text = 'PIN=12\nKEPT=34\nA=a${PIN}\nB=b${KEPT}\nAPI_TOKEN=56\nC=c${API_TOKEN}\nBASE=78\nD=${BASE}';
  const document = { format: 'yaml', content: 'KEPT: enc:v1:k:x\n' } as const;
  const read = (expand: boolean) =>
    readPaste({ kind: 'env', text, chosen: ['PIN'], expand }, document, new SecretPaths([]), [
      { path: 'BASE', value: 'enc:v1:k:y' },
    ]);
  expect(read(false).edit).toMatchObject({ set: { A: 'a${PIN}' }, encrypt: ['PIN'] });
  expect(read(true).edit).toMatchObject({ set: { A: 'a12', B: 'b34' }, encrypt: ['PIN', 'A', 'B', 'D'] });
  expect(read(true).keys).toContainEqual({ path: 'C', state: 'likely' });
  expect(JSON.stringify(read(true).changes)).not.toMatch(/12|34/);
});

it('expands references without braces on request', () => {
  const pasted = { kind: 'env', text: 'PIN=12\nA=$PIN\nB=$other', chosen: ['PIN'], expand: true } as const;
  const read = (expandAll: boolean) =>
    readPaste({ ...pasted, expandAll }, { format: 'yaml', content: '' }, new SecretPaths([]));
  expect(read(false)).toMatchObject({ edit: { set: { A: '$PIN' } }, unbraced: ['A'] });
  expect(read(true)).toMatchObject({ edit: { set: { A: '12' }, encrypt: ['PIN', 'A'] }, unresolved: ['B'] });
});
