import dotenv from 'dotenv';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseEnvFile } from '../pasted/env-file.js';
import { literalValuesHeader, renderEnvExport } from './env-export.js';
import { UnrepresentableError } from './unrepresentable.js';

const exported = (tree: object) => renderEnvExport({ format: 'json', content: JSON.stringify(tree) });

describe('a .env export', () => {
  it('keeps variable names, converts other names, and lists secrets', () => {
    const tree = {
      I18N: 'de',
      'api-host': 1,
      db: { poolSize: [1] },
      gone: null,
      KEY: 'enc:v1:k:x',
      Q: '$(x)',
    };
    expect(exported(tree)).toEqual({
      content: "I18N='de'\nAPI_HOST='1'\nDB_POOL_SIZE='[1]'\nKEY='enc:v1:k:x'\nQ='$(x)'\n",
      secrets: ['KEY'],
    });
  });

  it('marks a file whose values look like references', () => {
    expect(exported({ A: 'a', B: '${A}' }).content).toBe(`${literalValuesHeader}\nA='a'\nB='\${A}'\n`);
  });

  it.each([
    [{ DB_HOST: 'a', db: { host: 'b' } }, 'the same name "DB_HOST"'],
    [{ A: "'$(x)" }, "'A' contains a single quote"],
    [{ RANDOM: 'a[$(x)]' }, 'can execute code'],
    [{ 端: 'a' }, 'not ASCII'],
  ])('rejects %j', (tree, message) => {
    expect(() => exported(tree)).toThrow(message);
  });

  it('is read back by dotenv and by the import, or rejects values that no portable quoting can hold', async () => {
    const unit = fc.constantFrom(...' \t\n\r\\\'"`#=$né\uFEFF\u2028', '${A}', '\nB=1');
    const names = fc.constantFrom('A', 'B', 'no_proxy', 'I18N_X', 'export');
    await fc.assert(
      fc.property(fc.dictionary(names, fc.string({ unit, maxLength: 5 })), (tree) => {
        const isSimple = (text: string): boolean => !/['\r\uFEFF]|\\$/.test(text);
        const entries = Object.entries(tree).filter(([name, text]) => {
          try {
            exported({ [name]: text });
            return true;
          } catch (error) {
            if (error instanceof UnrepresentableError && !isSimple(text)) return false;
            throw error;
          }
        });
        const { content } = exported(Object.fromEntries(entries));
        expect(dotenv.parse(content)).toEqual(Object.fromEntries(entries));
        expect(parseEnvFile(content).values).toEqual(new Map(entries));
      }),
      { numRuns: 500, seed: 58 },
    );
  });
});
