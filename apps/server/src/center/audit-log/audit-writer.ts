import { type Operation } from '@conclave/client';
import { type Actor } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { CenterClock, StoreClient } from '../runtime/runtime.js';
import { auditOperation } from './audit-entry.js';
import { type AuditEvent } from './audit-events.js';

/** Records who did what. */
@Injectable()
export class AuditWriter {
  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
  ) {}

  /** The entry for a change to rows. Commit it in the same transaction. */
  operation(by: Actor, event: AuditEvent): Operation {
    return auditOperation(event, by, this.clock.wall());
  }

  /** Records a change that cannot be part of a transaction, such as one to users or roles, after it succeeded. */
  async record(by: Actor, event: AuditEvent): Promise<void> {
    await this.client.kv.txn().do(this.operation(by, event)).commit();
  }
}
