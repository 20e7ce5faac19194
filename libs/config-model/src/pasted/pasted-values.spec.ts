import dotenv from 'dotenv';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseEnvFile } from './env-file.js';
import { likelySecrets } from './likely-secrets.js';
import { kindOfPasted, readPasted } from './pasted-values.js';

describe('a pasted text', () => {
  it.each([
    ['{"retry": {"max": 5}}', 'json'],
    ['# database\nDB_HOST=db-1\n\nDB_PORT = 5432\n', 'env'],
    ['export host=db-1', 'env'],
    ['retry.max=5\r\nretry.backoff = 200ms', 'properties'],
    ['retry:\n  max: 5\n', 'yaml'],
    ['', 'yaml'],
    ['WORD="a b" # monthly\nno_proxy=localhost', 'env'],
    ['\uFEFFNOTICE="one\ntwo"', 'env'],
    ['store=D:\\data', 'env'],
    ['color=#fff\nname=caf\\u00e9', 'properties'],
    ['db.host=a\ndb.word=x#y\nTZ=UTC', 'properties'],
    ['script: |\n  export A=1\n', 'yaml'],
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
      LAST: '2',
    });
  });

  it('keeps numbers as strings, and names that objects inherit', () => {
    expect([...readPasted('env', 'PIN=1234\nPAD=" 5"\nconstructor=a\n__proto__=b')]).toEqual([
      ['PIN', '1234'],
      ['PAD', ' 5'],
      ['constructor', 'a'],
      ['__proto__', 'b'],
    ]);
  });

  const runs = { numRuns: process.env['CONCLAVE_FULL'] === '1' ? 100_000 : 1_000, seed: 24 };
  const pieces = [...'an01.-=:#$ü \t\\\'"`', '\\n', '\\r', '\\"', 'true', '${A}'];
  const textOf = (units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 8 });

  it('has the values that dotenv reads from generated files', async () => {
    const quotedValue = fc
      .constantFrom(...'\'"`')
      .chain((quote) =>
        textOf([
          ...pieces.filter((piece) => !piece.includes(quote) && piece !== '\\'),
          '\n',
          '\r\n',
          '\\d',
          `\\${quote}`,
        ]).map((text) => quote + text + quote),
      );
    const line = fc.tuple(
      fc.constantFrom('', '  ', 'export ', '# comment\n', '\n'),
      fc.constantFrom('A', 'DB_URL', 'no_proxy', 'a.b-c', 'export', '1'),
      fc.constantFrom('=', ' = ', ': '),
      fc.oneof(
        quotedValue,
        textOf(pieces).filter((text) => !/^\s*['"`]/.test(text)),
      ),
      fc.constantFrom('', ' ', ' # "note"', '#x'),
      fc.constantFrom('\n', '\r\n', '\r'),
    );
    const file = fc.array(line, { maxLength: 5 }).map((lines) => lines.flat().join(''));
    await fc.assert(
      fc.property(file, (text) => {
        expect(read(text)).toEqual(dotenv.parse(text));
      }),
      runs,
    );
  });

  it('agrees with dotenv on malformed files, or names the line that it rejects', async () => {
    let accepted = 0;
    await fc.assert(
      fc.property(fc.array(textOf([...pieces, '\n', '"', "'"]), { maxLength: 4 }), (values) => {
        const text = values.map((value, at) => `K${at}=${value}`).join('\n');
        let actual;
        try {
          actual = read(text);
        } catch (error) {
          expect((error as Error).message).toMatch(/^line \d+, column \d+: expected NAME=value/);
          return;
        }
        expect(actual).toEqual(dotenv.parse(text));
        accepted += 1;
      }),
      runs,
    );
    expect(accepted).toBeGreaterThan(runs.numRuns / 2);
  });

  it('reports the names that lose a value or a part of it', () => {
    const text = 'A=1\nA=2\nWORD=ab#cd\nCOLOR=#fff\nB=1 # note\nC="a#b"#note\nD= # none';
    expect(parseEnvFile(text)).toMatchObject({ repeated: ['A'], truncated: ['WORD', 'COLOR'] });
  });

  it('has likely secrets by name, by value, and where a chosen one is copied', () => {
    const likely = [
      'DB_PASS=x',
      'jwtSecret=x',
      'JWT_PRIVATE_KEY_BASE64=x',
      'STRIPE_API_KEY=x',
      'DB=pg://app:x@db/a',
      'DSN=pwd=long-enough',
      'JDBC=jdbc:mysql://db/a?user=a&password=b',
      'MSSQL=Server=db; Password=b',
      'STRIPE_KEY=sk_live_x',
      'API_KEYS=x,y',
      'jwt.key=x',
      'DB_PASSWORD_PROD=x',
      'JWT_SECRET_V2=x',
      'db.password2=x',
      'DB_PW=x',
      'AUTHORIZATION=Bearer abcdefgh',
      'ALERTS=https://hooks.slack.com/services/T0/B0/x',
    ];
    const others = [
      'TOKEN_TTL=5',
      'JWT_PUBLIC_KEY_BASE64=x',
      'BYPASS=x',
      'TOKEN_RENEW=x',
      'STRIPE_PUBLIC=pk_live_x',
      'RESET_URL=https://a/reset?token=',
      'SECRET=',
      'USE_TOKEN=true',
      'URL=http://a:80/@b',
      'TOKEN=enc:v1:k:x',
    ];
    const { values } = parseEnvFile([...likely, ...others, 'PASSWORD=long-enough'].join('\n'));
    expect(likelySecrets(values, ['PASSWORD'])).toEqual(likely.map((line) => line.split('=')[0]));
  });

  it('names the line that sets nothing', () => {
    expect(() => read('A=1\njust words\nB=2')).toThrow(/line 2/);
    expect(() => read('A=1\n= x')).toThrow(/line 2/);
  });
});
