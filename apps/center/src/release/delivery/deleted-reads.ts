import { formatRef, tombstoneKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { PurgeSteps } from '../../editing/lifecycle/purge-steps.js';
import { placeOf } from '../../identity/token/token-names.js';
import { type Principal } from '../../platform/access/principal.js';
import { deletedError } from '../../platform/namespace/deleted.js';
import { isStoreError } from '../../platform/store/store-errors.js';
import { type Deletions, Tombstones } from '../../platform/store/tombstones.js';
import { type Layer } from './readable-layers.js';
import { SharedCalls } from './shared-calls.js';

/** As with the SDK, a deleted object stays readable, and a reader suspends its purge. */
@Injectable()
export class DeletedReads {
  private readonly suspensions = new SharedCalls<void>();
  private readonly reads = new SharedCalls<Deletions>();

  constructor(
    private readonly tombstones: Tombstones,
    private readonly steps: PurgeSteps,
  ) {}

  /** @throws CenterError `not-found` (rejects) once a purge has begun, because some rows may be gone. */
  async note({ user = '' }: Principal, layers: readonly Layer[], instance = 'http-client'): Promise<void> {
    const deletions = await this.reads.join('', () => this.tombstones.read());
    for (const { id } of layers) {
      for (const { object, row, revision } of deletions.around(id)) {
        if (row.isPurging) throw deletedError(object, row);
        if (row.suspended !== undefined) continue;
        const usage = { env: id.env, app: placeOf(user)?.app ?? id.app, instance, uses: formatRef(id) };
        await this.suspensions
          .join(tombstoneKey(object), () => this.steps.suspend(object, usage, revision))
          .catch((error: unknown) => {
            // A store that rejects writes must not stop reads. The next request tries again.
            if (!isStoreError(error)) throw error;
          });
      }
    }
  }
}
