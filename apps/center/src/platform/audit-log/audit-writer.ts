import { CenterError } from '@conclave/center-api';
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

  /** Records an action before it happens or takes effect, so a failure means that nothing was changed. */
  async record(by: Actor, event: AuditEvent): Promise<void> {
    await this.client.kv.txn().do(this.operation(by, event)).commit();
  }

  /** Records a change that cannot be part of a transaction, such as one to users or roles, after it succeeded. */
  async recordApplied(by: Actor, event: AuditEvent): Promise<void> {
    await this.record(by, event).catch((cause: unknown) => {
      const message = 'the change was applied, but its audit entry may be missing; check the Cluster page';
      throw new CenterError({ code: 'unknown-outcome', message }, { cause });
    });
  }
}
