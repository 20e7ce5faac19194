import { UnopenedFlushThread } from '../engine/backend/flush-thread.js';
import { NodeDisk } from '../engine/platform/node-disk.js';

/** The threads of a member with a data directory. The platform that gets them ends them. */
export class StorageThreads {
  readonly flush = new UnopenedFlushThread();
  readonly disk = NodeDisk.withStartedThreads();

  async close(): Promise<void> {
    await this.flush.discard();
    await this.disk.close();
  }
}
