import { type EnvPolicy } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { policyKey } from '../../fleet/verdict/verdict-row.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { checkNotDeleted, notDeleted } from '../../platform/namespace/deleted.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { decodeEnvPolicy } from '../direct/release-policies.js';

/** Reads and changes the defaults of an environment's releases. */
@Injectable()
export class EnvPolicyService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly catalogue: Catalogue,
  ) {}

  async read(principal: Principal, env: string): Promise<EnvPolicy> {
    principal.check('viewer', [{ env }]);
    const { rollbackOnFailure } = decodeEnvPolicy((await this.client.kv.get(policyKey(env)))?.text);
    return { rollbackOnFailure };
  }

  async change(principal: Principal, env: string, { rollbackOnFailure }: EnvPolicy): Promise<EnvPolicy> {
    principal.check('admin', [{ env, app: '*', namespace: '*' }]);
    await this.catalogue.require({ kind: 'env', env }, principal);
    const key = policyKey(env);
    const action = rollbackOnFailure ? 'env-rollback-enabled' : 'env-rollback-disabled';
    await this.writer.retry('the policy', async () => {
      await checkNotDeleted(this.client, [{ env }]);
      const entry = await this.client.kv.get(key);
      const before = decodeEnvPolicy(entry?.text);
      if (before.rollbackOnFailure === rollbackOnFailure) return 0n;
      return this.writer.commit(
        [compare.modRevision(key).equals(entry?.modRevision ?? 0n), ...notDeleted({ env })],
        [
          op.put(key, JSON.stringify({ version: 1, ...before, rollbackOnFailure })),
          audited(principal.actor, { action, env }),
        ],
      );
    });
    return { rollbackOnFailure };
  }
}
