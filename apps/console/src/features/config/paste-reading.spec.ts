import { type PastedKind, SecretPaths } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { type PasteReading, readPaste } from './paste-reading.js';

it('expands pasted references on request, and encrypts the values that include a secret', () => {
  const text = 'PIN=12\nKEPT=34\nA=a${PIN}\nB=b${KEPT}\nAPI_TOKEN=56\nC=c${API_TOKEN}\nBASE=78\nD=${BASE}';
  const document = { format: 'yaml', content: 'KEPT: enc:v1:k:x\n' } as const;
  const read = (expand: boolean) =>
    readPaste({ kind: 'env', text, chosen: ['PIN'], expand }, document, new SecretPaths([]), {
      values: [{ path: 'BASE', value: 'enc:v1:k:y' }],
      isComplete: true,
    });
  expect(read(false).edit).toMatchObject({ set: { A: 'a${PIN}' }, encrypt: ['PIN'] });
  expect(read(true).edit).toMatchObject({ set: { A: 'a12', B: 'b34' }, encrypt: ['PIN', 'A', 'B', 'D'] });
  expect(JSON.stringify(read(true).changes)).not.toMatch(/12|34/);
});

it('expands references without braces on request', () => {
  const pasted = { kind: 'env', text: 'PIN=12\nA=$PIN\nB=$other', chosen: ['PIN'], expand: true } as const;
  const read = (expandAll: boolean) =>
    readPaste({ ...pasted, expandAll }, { format: 'yaml', content: '' }, new SecretPaths([]));
  expect(read(false)).toMatchObject({ edit: { set: { A: '$PIN' } }, unbraced: ['A'] });
  expect(read(true)).toMatchObject({ edit: { set: { A: '12' }, encrypt: ['PIN', 'A'] }, unresolved: ['B'] });
});

describe('a paste next to secrets', () => {
  const content =
    'OWN: enc:v1:k:x\nPLAIN: a\nmail: { key: "enc:v1:k:x" }\nhosts: [{ host: a, password: "enc:v1:k:x" }]\n';
  const values = [{ path: 'BASE', value: 'enc:v1:k:y' }];
  const read = (kind: PastedKind, text: string, isComplete = true): PasteReading =>
    readPaste({ kind, text, chosen: [], expand: true }, { format: 'yaml', content }, new SecretPaths([]), {
      values,
      isComplete,
    });

  it.each<[PastedKind, string, string[], object]>([
    ['env', 'OWN=\nBASE=\nPLAIN=\nNEW=', ['OWN', 'BASE'], { PLAIN: '', NEW: '' }],
    ['env', 'OWN=\nURL=u:${OWN}@host', ['OWN', 'URL'], {}],
    ['env', 'OWN=new\nBASE=new', [], { OWN: 'new', BASE: 'new' }],
    ['properties', 'mail.key=', ['mail.key'], {}],
    ['yaml', 'mail:\nBASE:\n', ['mail', 'BASE'], {}],
    ['yaml', 'hosts: [{ host: a, password: "" }]', ['hosts'], {}],
    ['yaml', 'hosts: [{ host: a, password: new }]', [], { hosts: [{ host: 'a', password: 'new' }] }],
  ])('blanks none with %s %j', (kind, text, leftOut, set) => {
    const reading = read(kind, text);
    expect([reading.leftOut, reading.edit.set]).toEqual([leftOut, set]);
  });

  it('leaves out new empty values while a base is hidden', () => {
    const { leftOut, edit } = read('env', 'NEW=\nPLAIN=\nOTHER=b', false);
    expect([leftOut, edit.set]).toEqual([['NEW'], { PLAIN: '', OTHER: 'b' }]);
  });
});
