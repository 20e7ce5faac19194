import { type ConfigTree } from '../value.js';
import { type RowReader } from './row-reader.js';

/** Release numbers by `app/namespace`. */
export type ReleaseNumbers = ReadonlyMap<string, bigint>;

/** Reads release numbers. A missing field means none. @throws ConfigModelError `invalid-row`. */
export function readReleaseNumbers(row: RowReader, field: string): ReleaseNumbers {
  return new Map(
    Object.entries(row.object(field)).map(([name, number]) => {
      if (typeof number !== 'string' || !/^(0|[1-9]\d{0,19})$/.test(number)) {
        throw row.wrong(`${field}.${name}`, 'a decimal string');
      }
      return [name, BigInt(number)];
    }),
  );
}

/** Encodes release numbers as an object; undefined when there are none. */
export function releaseNumbersField(numbers: ReleaseNumbers | undefined): ConfigTree | undefined {
  if (numbers === undefined || numbers.size === 0) return undefined;
  return Object.fromEntries([...numbers].map(([name, number]) => [name, number.toString()]));
}
