import type { Entry, RangeOptions } from '@conclave/client';
import { type Command, Option } from 'commander';
import { UsageError } from '../exit-codes.js';
import {
  addRangeOptions,
  type ConsistencyFlags,
  consistencyOption,
  hexId,
  parseInteger,
  parseLeaseId,
  type RangeFlags,
  selectionOf,
} from './arguments.js';
import { BytePrinter, jsonField } from './byte-output.js';
import { type DefineCommand } from './define-command.js';
import { type OperatorSession } from './session.js';

const sortTargets = {
  KEY: 'key',
  VERSION: 'version',
  CREATE: 'create',
  MODIFY: 'mod',
  VALUE: 'value',
} as const;

interface GetFlags extends RangeFlags, ConsistencyFlags {
  readonly rev?: bigint;
  readonly limit?: bigint;
  readonly sortBy?: keyof typeof sortTargets;
  readonly order?: 'ASCEND' | 'DESCEND';
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  readonly printValueOnly?: boolean;
  readonly hex?: boolean;
}

interface PutFlags {
  readonly lease?: bigint;
  readonly prevKv?: boolean;
  readonly ignoreValue?: boolean;
  readonly ignoreLease?: boolean;
}

export function addKeyCommands(program: Command, define: DefineCommand): void {
  addRangeOptions(define(program, 'get <key> [range-end]', 'print keys and their values', get))
    .option('--rev <revision>', 'read at this revision', parseInteger)
    .option('--limit <number>', 'maximum number of keys', parseInteger)
    .addOption(upperCaseChoice('--sort-by <field>', 'sort field', Object.keys(sortTargets)))
    .addOption(upperCaseChoice('--order <order>', 'sort order', ['ASCEND', 'DESCEND']))
    .addOption(consistencyOption())
    .option('--keys-only', 'print only the keys')
    .option('--count-only', 'print only the number of keys')
    .addOption(new Option('--print-value-only', 'print only the values').conflicts(['keysOnly', 'countOnly']))
    .option('--hex', 'print bytes in hexadecimal');
  define(program, 'put <key> [value]', 'set a key; without a value, read it from standard input', put)
    .option('--lease <id>', 'attach the key to this lease', parseLeaseId)
    .option('--prev-kv', 'print the previous key and value')
    .option('--ignore-value', 'keep the current value')
    .option('--ignore-lease', 'keep the current lease');
  addRangeOptions(define(program, 'del <key> [range-end]', 'delete keys and print their number', del)).option(
    '--prev-kv',
    'print the deleted keys and values',
  );
}

function upperCaseChoice(flags: string, description: string, choices: readonly string[]): Option {
  const option = new Option(flags, description).choices(choices);
  const check = option.parseArg?.bind(option);
  return option.argParser((text) => check?.(text.toUpperCase(), undefined));
}

async function get(
  session: OperatorSession,
  key: string,
  end: string | undefined,
  flags: GetFlags,
): Promise<void> {
  const { client, terminal } = session;
  const options = rangeOptions(key, end, flags);
  if (flags.countOnly) {
    const { revision, count } = await client.kv.range(key, { ...options, countOnly: true });
    return session.show({ revision, count }, [String(count)]);
  }
  if (session.isJson) {
    const { revision, count, more, entries } = await client.kv.range(key, options);
    return session.show(
      { revision, count, more, entries: entries.map((entry) => entryJson(entry, flags.keysOnly)) },
      [],
    );
  }
  const printer = new BytePrinter(terminal, flags.hex);
  const isSingleKey = options.prefix === undefined && options.rangeEnd === undefined;
  // A stream has no size limit, but only supports key order.
  const isStreamed = !isSingleKey && options.sort === undefined;
  const entries = isStreamed ? client.kv.stream(key, options) : (await client.kv.range(key, options)).entries;
  for await (const { keyBytes, value } of entries) {
    if (terminal.isOutputClosed) return;
    if (!flags.printValueOnly) printer.key(keyBytes);
    if (flags.printValueOnly && isSingleKey) printer.soleValue(value);
    else if (!flags.keysOnly) printer.value(value);
  }
}

function rangeOptions(key: string, end: string | undefined, flags: GetFlags): RangeOptions {
  const { rev, limit, sortBy, order, keysOnly = false } = flags;
  const sort = {
    by: sortTargets[sortBy ?? 'KEY'],
    order: order === 'DESCEND' ? 'descend' : 'ascend',
  } as const;
  return {
    ...selectionOf(key, end, flags),
    keysOnly,
    serializable: flags.consistency === 's',
    ...(rev ? { revision: rev } : {}),
    ...(limit ? { limit: Number(limit) } : {}),
    ...((sortBy ?? order) ? { sort } : {}),
  };
}

async function put(
  session: OperatorSession,
  key: string,
  given: string | undefined,
  flags: PutFlags,
): Promise<void> {
  const { client, terminal } = session;
  const { lease, prevKv = false, ignoreValue: keepValue = false, ignoreLease: keepLease = false } = flags;
  if (given === undefined && !keepValue && terminal.isInputTerminal)
    throw new UsageError('missing value; pass it as an argument, or pipe it to standard input');
  const value = given ?? (keepValue ? '' : await terminal.readInput());
  const options = { prevKv, keepValue, keepLease, ...(lease ? { lease } : {}) };
  const { revision, previous } = await client.kv.put(key, value, options);
  session.show({ revision, ...(previous === null ? {} : { previous: entryJson(previous) }) }, ['OK']);
  printPrevious(session, previous === null ? [] : [previous]);
}

async function del(
  session: OperatorSession,
  key: string,
  end: string | undefined,
  flags: RangeFlags & { readonly prevKv?: boolean },
): Promise<void> {
  // An empty prefix is usually an unset shell variable.
  if (key === '' && flags.prefix)
    throw new UsageError(
      "the prefix is empty; nothing was deleted; to delete all keys, use del --from-key ''",
    );
  const { prevKv = false } = flags;
  const { revision, deleted, previous } = await session.client.kv.delete(key, {
    ...selectionOf(key, end, flags),
    prevKv,
  });
  const details = prevKv ? { previous: previous.map((entry) => entryJson(entry)) } : {};
  session.show({ revision, deleted, ...details }, [String(deleted)]);
  printPrevious(session, previous);
}

function printPrevious({ isJson, terminal }: OperatorSession, entries: readonly Entry[]): void {
  if (isJson) return;
  const printer = new BytePrinter(terminal);
  for (const { keyBytes, value } of entries) {
    printer.key(keyBytes);
    printer.value(value);
  }
}

function entryJson(
  { keyBytes, value, createRevision, modRevision, version, lease }: Entry,
  keysOnly = false,
): object {
  return {
    ...jsonField('key', keyBytes),
    ...(keysOnly ? {} : jsonField('value', value)),
    createRevision,
    modRevision,
    version,
    ...(lease === 0n ? {} : { lease: hexId(lease) }),
  };
}
