import { describe, expect, it } from 'vitest';
import { type Flag, InvalidFlagValue } from './flag.js';
import { flagTable, optionNames } from './flag-table.js';
import { OptionsError } from './options-error.js';
import { readOptions } from './server-options.js';

const numbers = optionNames
  .map((option): Flag<unknown> => flagTable[option])
  .filter((flag) => typeof flag.parse(flag.defaultText) === 'number');

/** No number, or none that fits into any option. */
const wrong = [
  ...[
    '',
    ' ',
    'NaN',
    'NaNs',
    'Infinity',
    '-Infinity',
    'Infinitys',
    '1e3',
    '1e999',
    '1e999h',
    '0x10',
    '1_000',
  ],
  ...['1,5', '1.5.5s', '--1', '\u0661\u0662', '1  s', 'null', 'undefined', '-9007199254740993', '-5h'],
  ...['9'.repeat(40), `${'9'.repeat(400)}h`, `-${'9'.repeat(40)}`],
];

describe('options that are numbers', () => {
  it('are most of those with limits', () => expect(numbers.length).toBeGreaterThan(20));

  it.each(numbers.map((flag) => [flag.flag, flag] as const))('--%s refuses what is none', (_, flag) => {
    const taken = wrong.filter((text) => {
      try {
        flag.parse(text);
        return true;
      } catch (error) {
        expect(error).toBeInstanceOf(InvalidFlagValue);
        return false;
      }
    });
    expect(taken).toEqual([]);
  });

  it.each(['periodic', 'revision'])('a retention in the mode %s, too', (mode) => {
    const disk = { readText: () => undefined, holdsMember: () => false };
    const read = (text: string) => () =>
      readOptions({
        argv: [`--auto-compaction-mode=${mode}`, `--auto-compaction-retention=${text}`],
        env: {},
        disk,
      });
    expect(read('1')).not.toThrow();
    for (const text of [...wrong.filter((each) => each !== ''), '-1', '-1h'])
      expect(read(text), text).toThrow(OptionsError);
  });
});
