import { describe, expect, it } from 'vitest';
import { kindOfPasted, readPasted } from './pasted-values.js';

describe('a pasted text', () => {
  it.each([
    ['{"retry": {"max": 5}}', 'json'],
    ['# database\nDB_HOST=db-1\n\nDB_PORT = 5432\n', 'env'],
    ['export host=db-1', 'env'],
    ['retry.max=5\r\nretry.backoff = 200ms', 'properties'],
    ['retry:\n  max: 5\n', 'yaml'],
    ['', 'yaml'],
  ])('%j looks like %s', (text, kind) => {
    expect(kindOfPasted(text)).toBe(kind);
  });

  it('in properties has numbers only where they keep their spelling', () => {
    const text = 'retry.max=5\nversion=1.10\nname="x"\non=true\nempty=\n';
    expect(Object.fromEntries(readPasted('properties', text))).toEqual({
      'retry.max': 5,
      version: '1.10',
      name: '"x"',
      on: true,
      empty: '',
    });
  });
});

describe('a .env file', () => {
  const read = (text: string) => Object.fromEntries(readPasted('env', text));

  it('is read with its quotes, comments and line ends', () => {
    const text = [
      '# comment',
      'HOST=db-1   # the first',
      "export SINGLE='a # b\\n'",
      'DOUBLE="a\\nb \\"c\\""',
      'URL=http://x/#top',
      'EMPTY=',
      'ONLY= # nothing',
      'LINES="one',
      'two"',
      'LAST=1',
      'LAST=2',
    ].join('\r\n');
    expect(read(text)).toEqual({
      HOST: 'db-1',
      SINGLE: 'a # b\\n',
      DOUBLE: 'a\nb \\"c\\"',
      URL: 'http://x/',
      EMPTY: '',
      ONLY: '',
      LINES: 'one\ntwo',
      LAST: 2,
    });
  });

  it('names the line that sets nothing', () => {
    expect(() => read('A=1\njust words\nB=2')).toThrow(/line 2/);
    expect(() => read('A=1\n= x')).toThrow(/line 2/);
  });
});
