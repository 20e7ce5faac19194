import { type RangeSelection } from '@conclave/client';
import { parseDuration, unitMs } from '@conclave/config-model';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { UsageError } from '../exit-codes.js';

const int64Max = 2n ** 63n - 1n;

/** Parses a revision, count or number of seconds. */
export function parseInteger(text: string): bigint {
  if (!/^\d{1,19}$/.test(text) || BigInt(text) > int64Max)
    throw new InvalidArgumentError('Expected a non-negative integer.');
  return BigInt(text);
}

/** Lease IDs are signed on the wire, and hexadecimal on the command line. */
export function parseLeaseId(text: string): bigint {
  if (!/^[\da-f]{1,16}$/i.test(text))
    throw new InvalidArgumentError('Expected a hexadecimal ID, as printed by `conclave lease list`.');
  return BigInt.asIntN(64, BigInt(`0x${text}`));
}

export function hexId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16);
}

export function parseList(text: string): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

const longestTimeoutMs = 24 * unitMs.h;

/** Returns whole milliseconds. As in etcdctl, the unit is required. */
export function parseTimeout(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined || ms < 1 || ms > longestTimeoutMs)
    throw new InvalidArgumentError('Expected a duration from 1ms to 24h, such as 500ms, 10s or 2m.');
  return Math.round(ms);
}

/** Zero is the same in every unit, so it needs none. */
export function parseTimeoutOrZero(text: string): number {
  return parseDuration(text, 's') === 0 ? 0 : parseTimeout(text);
}

export interface RangeFlags {
  readonly prefix?: boolean;
  readonly fromKey?: boolean;
}

export function addRangeOptions(command: Command): Command {
  return command
    .option('--prefix', 'select all keys that start with the key')
    .option('--from-key', 'select the key and all keys after it');
}

/** @param end the exclusive end of the range. @throws UsageError */
export function selectionOf(
  key: string,
  end: string | undefined,
  { prefix, fromKey }: RangeFlags,
): RangeSelection {
  if ([prefix, fromKey, end].filter((given) => given !== undefined).length > 1)
    throw new UsageError('use only one of --prefix, --from-key and a range end');
  if (prefix) return { prefix };
  if (fromKey) return { rangeEnd: '' };
  // The SDK treats an empty end as unbounded, so an unset shell variable would select every later key.
  if (end === '') throw new UsageError('the range end is empty; use --from-key for a range without an end');
  if (end !== undefined) return { rangeEnd: end };
  if (key === '') throw new UsageError('the key is empty; add --from-key to select all keys');
  return {};
}

export interface ConsistencyFlags {
  readonly consistency: 'l' | 's';
}

export function consistencyOption(): Option {
  return new Option('--consistency <level>', 'l for linearizable; s for serializable, which needs no quorum')
    .choices(['l', 's'])
    .default('l');
}
