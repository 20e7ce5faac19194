import type { KeyChange, RevisionBatch } from '@conclave/client';
import { type Command } from 'commander';
import { addRangeOptions, hexId, parseInteger, type RangeFlags, selectionOf } from './arguments.js';
import { BytePrinter, jsonField } from './byte-output.js';
import { type DefineCommand } from './define-command.js';
import { isSdkError } from './failures.js';
import { type OperatorSession } from './session.js';

interface WatchFlags extends RangeFlags {
  readonly rev?: bigint;
  readonly prevKv?: boolean;
  readonly hex?: boolean;
}

export function addWatchCommand(program: Command, define: DefineCommand): void {
  addRangeOptions(define(program, 'watch <key> [range-end]', 'print changes until you press Ctrl+C', watch))
    .option('--rev <revision>', 'start at this revision', parseInteger)
    .option('--prev-kv', 'also print the previous key and value')
    .option('--hex', 'print bytes in hexadecimal');
}

async function watch(
  session: OperatorSession,
  key: string,
  end: string | undefined,
  flags: WatchFlags,
): Promise<void> {
  const { client, terminal } = session;
  const selection = selectionOf(key, end, flags);
  const start = flags.rev ? { fromRevision: flags.rev } : {};
  // A watch would wait forever for an unreachable cluster, and would hide a compacted start revision.
  await client.kv
    .range(key, { countOnly: true, revision: flags.rev ?? 0n, ...selection })
    .catch((error: unknown) => {
      if (!isSdkError(error) || error.code !== 'future-revision') throw error;
    });
  const stop = new AbortController();
  void terminal.interruption().then(() => stop.abort());
  const printer = new BytePrinter(terminal, flags.hex);
  const options = { ...selection, ...start, prevKv: flags.prevKv ?? false, signal: stop.signal };
  await client.watch.events(key, options).forEach((batch) => {
    printBatch(session, printer, batch);
    if (terminal.isOutputClosed) stop.abort();
  });
}

function printBatch(
  session: OperatorSession,
  printer: BytePrinter,
  { revision, cause, changes }: RevisionBatch,
): void {
  if (cause !== 'change')
    session.terminal.tell(
      `the history before revision ${revision} is unavailable; printing only the net changes`,
    );
  for (const change of changes) {
    session.show(changeJson(revision, change), [change.type.toUpperCase()]);
    if (session.isJson) continue;
    if (change.prev !== undefined) {
      printer.key(change.keyBytes);
      printer.value(change.prev);
    }
    printer.key(change.keyBytes);
    printer.value(change.type === 'put' ? change.value : new Uint8Array(0));
  }
}

function changeJson(revision: bigint, change: KeyChange): object {
  return {
    type: change.type,
    revision,
    ...jsonField('key', change.keyBytes),
    ...(change.type === 'put' ? jsonField('value', change.value) : {}),
    ...(change.type === 'put' && change.lease !== undefined ? { lease: hexId(change.lease) } : {}),
    ...(change.prev === undefined ? {} : jsonField('previousValue', change.prev)),
  };
}
