import { formatBytes } from '@conclave/config-model';
import { type Command } from 'commander';
import { type DefineCommand } from './define-command.js';
import { describeFailure } from './failures.js';
import { type OperatorSession } from './session.js';
import { writeSnapshotFile } from './snapshot-file.js';
import { transferProgress } from './transfer-progress.js';

export function addSnapshotSave(program: Command, define: DefineCommand): void {
  const snapshot = program.command('snapshot');
  define(snapshot, 'save <file>', 'save a verified snapshot of a running cluster', save);
}

async function save(session: OperatorSession, file: string): Promise<void> {
  const { client, terminal } = session;
  const { leader } = await client.cluster.call('status', {});
  // After a linearizable request, the member has every acknowledged write. A member without quorum may hold
  // the last copy of the data, so its snapshot is saved too.
  const isCurrent =
    leader !== 0n &&
    (await client.cluster.members().then(
      () => true,
      () => false,
    ));
  if (!isCurrent)
    terminal.tell('warning: the member could not confirm a quorum; the snapshot may lack recent writes');
  const stop = new AbortController();
  void terminal.interruption().then(() => stop.abort(new Error('interrupted')));
  const progress = transferProgress(terminal, 'saving');
  const saved = await writeSnapshotFile(
    file,
    client.cluster.snapshot({ signal: stop.signal }),
    progress.update,
  )
    .finally(progress.end)
    .catch((cause: unknown) => {
      throw new Error(`the snapshot was not saved to ${file}: ${describeFailure(cause)}`, { cause });
    });
  if (saved.damage !== undefined)
    throw new Error(
      `the snapshot is damaged and was saved to ${file}.damaged; retry, or try another member: ${saved.damage}`,
    );
  session.show({ file, ...saved }, [
    `snapshot saved to ${file} (${formatBytes(saved.bytes)}, checksum verified)`,
  ]);
}
