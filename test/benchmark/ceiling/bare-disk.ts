import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';

const batch = Buffer.alloc(8 * 2 ** 20, 0x62);
const logBatches = 8;

/** Writes each byte twice at the same time, as a member does: into a file that is reused, and into one that grows. */
export class BareDisk {
  private batches = 0;

  constructor(private readonly folder: string) {}

  /** Returns the bytes that became durable in both files in a second. */
  async write(seconds: number): Promise<number> {
    const flag = this.batches === 0 ? 'w' : 'r+';
    const [log, store] = await Promise.all(
      ['log', 'store'].map((name) => open(join(this.folder, name), flag)),
    );
    const [began, before] = [performance.now(), this.batches];
    try {
      for (; performance.now() - began < seconds * 1000; this.batches++) {
        await Promise.all([writeBatch(log, this.batches % logBatches), writeBatch(store, this.batches)]);
      }
      return ((this.batches - before) * batch.length * 1000) / (performance.now() - began);
    } finally {
      await Promise.all([log.close(), store.close()]);
    }
  }
}

async function writeBatch(file: FileHandle, number: number): Promise<void> {
  await file.write(batch, 0, batch.length, number * batch.length);
  await file.datasync();
}
