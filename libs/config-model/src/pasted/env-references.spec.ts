import dotenv from 'dotenv';
import dotenvExpand from 'dotenv-expand';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ConfigModelError } from '../error.js';
import { parseEnvFile } from './env-file.js';
import { expandReferences, variablesIncluding } from './env-references.js';
import { readPasted } from './pasted-values.js';

const expand = (text: string) => expandReferences(parseEnvFile(text).values);

describe('references in a .env file', () => {
  it.each([
    ['${HOST}:${LATER}', 'db:5432'],
    ["'${URL}/shop'", 'pg://db/shop'],
    ['${NONE:-a}${EMPTY:-b}${EMPTY-c}${HOST:-d}', 'abcdb'],
    ['${NONE:-${HOST}}', 'db'],
    ['${HOST:-${NONE}}', 'db'],
    ['${HOST:+on}${EMPTY:+off}${NONE+off}', 'on'],
    ['${A:-3000}', '3000'],
    ['{"host":"${HOST}"}', '{"host":"db"}'],
    ['\\${HOST}', '${HOST}'],
    ['${ESCAPED}', '${HOST}'],
    ['${DOLLAR}{HOST}', '${HOST}'],
    ['$2b$10$abc$$&$HOST$', '$2b$10$abc$$&$HOST$'],
    ['a${}b${c-d', 'a${}b${c-d'],
  ])('expands %s to %s', (given, expected) => {
    const others = 'HOST=db\nURL=pg://${HOST}\nEMPTY=\nESCAPED=\\${HOST}\nDOLLAR=$';
    expect(expand(`${others}\nA=${given}\nLATER=5432`).values.get('A')).toBe(expected);
  });

  const chain = (length: number, value: (next: string) => string): string =>
    `${Array.from({ length }, (_, at) => `V${at}=${value(`\${V${at + 1}}`)}\n`).join('')}V${length}=x`;

  it.each([
    ['a variable of the shell', 'A=${FROM_SHELL}', 'A refers to FROM_SHELL, which the file does not set'],
    ['a part of a password', 'DB_PASSWORD=x${hunter2}', 'DB_PASSWORD refers to a variable, which'],
    ['a part of a password in a URL', 'DB=pg://u:x${hunter2}@db', 'DB refers to a variable, which'],
    ['a cycle', 'X=${A}\nA=${B}\nB=${A}', '(A -> B -> A)'],
    ['a reference to itself', 'A=${A}:/bin', '(A -> A)'],
    ['an unsupported operator', 'A=${B:?hunter2}', 'A has an unsupported reference'],
    ['an unclosed default', 'B=1\nA=${C:-${B}', 'A has an unsupported reference'],
    ['ciphertext', 'B=enc:v1:k:abc\nA=x${B}', 'B, which is encrypted'],
    ['exponential growth', chain(40, (next) => next + next), 'exceed the limit'],
    ['a long chain', chain(10_000, (next) => next), 'levels deep'],
  ])('rejects %s', (_case, text, message) => {
    vi.stubEnv('FROM_SHELL', 'set');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(() => expand(text)).toThrow(message);
    expect(() => expand(text)).not.toThrow('hunter2');
  });

  it('reports which values include another, and references without braces', () => {
    const { references, unbraced } = expand('P=x\nU=${P}\nV=${N:-${U}}\nFLAG=${P:+on}\nB=$P\nC=$other');
    expect(variablesIncluding(references, ['P'])).toEqual(['U', 'V']);
    expect(unbraced).toEqual(['B']);
  });

  it('restores any escaped text, and fails on other text only with its own errors', async () => {
    const unit = fc.constantFrom(...'${}\\:-+?x', '${A}', '${B}', '${B:-', '${C');
    await fc.assert(
      fc.property(fc.string({ unit }), fc.string({ unit }), (a, b) => {
        const escaped = new Map(Object.entries({ A: '<${B}>', B: b.replaceAll('$', '\\$') }));
        expect(expandReferences(escaped).values.get('A')).toBe(`<${b}>`);
        try {
          expandReferences(new Map(Object.entries({ A: a, B: b })));
        } catch (error) {
          if (!(error instanceof ConfigModelError)) throw error;
        }
      }),
      { numRuns: 1_000, seed: 58 },
    );
  });
});

describe('references without braces', () => {
  const expandAll = (text: string) => expandReferences(parseEnvFile(text).values, true);

  it.each([
    ['$HOST.$LATER', 'db.5432', []],
    ['\\$HOST\\$NONE', '$HOST$NONE', []],
    ['\\$HOST$HOST', '$HOSTdb', []],
    ['$HOST_NAME/$host', '$HOST_NAME/$host', ['A']],
    ['$2b$10$abc', '$2b$10$abc', ['A']],
    ['<$RAW>', '<$HOST$&>', []],
  ])('expands %s to %s', (given, expected, unresolved) => {
    const result = expandAll(`HOST=db\nRAW=\\$HOST$&\nA=${given}\nLATER=5432`);
    expect(result.values.get('A')).toBe(expected);
    expect(result).toMatchObject({ unbraced: [], unresolved });
  });

  it('rejects a cycle and ciphertext', () => {
    expect(() => expandAll('A=$A:/bin')).toThrow('(A -> A)');
    expect(() => expandAll('B=enc:v1:k:abc\nA=$B')).toThrow('B, which is encrypted');
  });

  it('gives the values of dotenv-expand for references to earlier lines', async () => {
    const names = ['EMPTY', 'DB', 'DB_1', '_db', 'db', 'URL'];
    const line = (at: number): fc.Arbitrary<string> => {
      const name = fc.constantFrom(...names.slice(0, at));
      const operator = fc.constantFrom(':-', '-', ':+', '+');
      // dotenv-expand rescans its output, and replaces the first equal text even if that is escaped.
      // So no text here can extend a name, and escapes come last.
      const escapes = at === names.length - 1 ? ['\\$DB', '\\${DB}', '$5'] : [];
      const piece = fc.oneof(
        fc.constantFrom('.a', '-1', '://', ' x', 'é', '@h', '='),
        name.map((each) => `$${each}`),
        name.map((each) => `\${${each}}`),
        fc
          .tuple(fc.oneof(name, fc.constant('NONE')), operator, name)
          .map(([a, op, b]) => `\${${a}${op}/$${b}}`),
      );
      return fc
        .tuple(
          fc.constantFrom('', '"', "'", '`'),
          fc.array(piece, { maxLength: 4 }),
          fc.constantFrom('', ...escapes),
        )
        .map(([quote, pieces, end]) => `${names[at]}=${quote}${pieces.join('')}${end}${quote}`);
    };
    await fc.assert(
      fc.property(fc.tuple(...[1, 2, 3, 4, 5].map(line)), (lines) => {
        const text = ['EMPTY=', ...lines].join('\n');
        const { parsed } = dotenvExpand.expand({ parsed: dotenv.parse(text), processEnv: {} });
        expect(Object.fromEntries(expandAll(text).values)).toEqual(parsed);
      }),
      { numRuns: 3_000 },
    );
  });
});

it('rejects dotenvx ciphertext with the remedy, but not a value that only begins like it', () => {
  for (const text of [`A="encrypted:${'BD+/'.repeat(33)}"`, 'DOTENV_PUBLIC_KEY_CI=03\nA=encrypted:BD'])
    expect(() => readPasted('env', text)).toThrow(/ciphertext in A; run `dotenvx decrypt/);
  expect(readPasted('env', 'A=encrypted:true').get('A')).toBe('encrypted:true');
});
