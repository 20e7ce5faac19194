import { type AuditPage, type AuditQuery } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { envRemovalActions } from '../../platform/audit-log/audit-readers.js';
import { ActivityService } from './activity.service.js';
import { CenterIndex } from '../index/center-index.js';
import { NewestAudit } from '../index/newest-audit.js';
import { Tombstones } from '../../platform/store/tombstones.js';

const limitDefault = 50;

/** Searches the audit. The index finds the entries, and the store has their content. */
@Injectable()
export class AuditService {
  constructor(
    private readonly activity: ActivityService,
    private readonly index: CenterIndex,
    private readonly newest: NewestAudit,
    private readonly tombstones: Tombstones,
  ) {}

  /** @throws CenterError `unavailable` (rejects) while there is no index. */
  async find(principal: Principal, { limit = limitDefault, ...asked }: AuditQuery): Promise<AuditPage> {
    principal.checkAnyRole();
    const queries = await this.index.queries();
    const isIndexing = !(await this.index.has(await this.newest.revision()));
    const query = { ...asked, inEveryEnv: envRemovalActions };
    const keys = await queries.auditKeys(principal, await this.tombstones.read(), query, limit + 1);
    const entries = await this.activity.read(principal, keys.slice(0, limit), asked.changed);
    return { entries, hasMore: keys.length > limit, isIndexing };
  }
}
