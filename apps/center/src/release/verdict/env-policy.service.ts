import { type EnvPolicy } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import {
  encodePolicyRow,
  envPolicyOf,
  policyKey,
  readStoredPolicy,
  withSetting,
} from '../../catalogue/env-policy-row.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { changedSettings } from '../../platform/audit-log/changed-settings.js';
import { checkNotDeleted, notDeleted } from '../../platform/namespace/deleted.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** The audit actions that turn each setting off and on. */
const actions = {
  rollbackOnFailure: ['env-rollback-disabled', 'env-rollback-enabled'],
  pauseOnWorseRequests: ['env-pause-disabled', 'env-pause-enabled'],
} as const satisfies Record<keyof EnvPolicy, unknown>;

const settings = Object.keys(actions) as readonly (keyof EnvPolicy)[];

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
    await this.catalogue.require({ kind: 'env', env }, principal);
    return envPolicyOf(await readStoredPolicy(this.client, env));
  }

  /** A setting that is not given stays as it is. */
  async change(principal: Principal, env: string, change: Partial<EnvPolicy>): Promise<EnvPolicy> {
    principal.check('admin', [{ env, app: '*', namespace: '*' }]);
    await this.catalogue.require({ kind: 'env', env }, principal);
    const key = policyKey(env);
    return this.writer.retry('the policy', async () => {
      await checkNotDeleted(this.client, [{ env }]);
      const stored = await readStoredPolicy(this.client, env);
      const before = envPolicyOf(stored);
      const changed = settings.filter((name) => (change[name] ?? before[name]) !== before[name]);
      if (changed.length === 0) return before;
      const next = changed.reduce((policy, name) => withSetting(policy, name, !before[name]), stored);
      const after = envPolicyOf(next);
      const revision = await this.writer.commit(
        [compare.modRevision(key).equals(stored.revision), ...notDeleted({ env })],
        [
          op.put(key, encodePolicyRow(next.row)),
          ...changed.map((name) =>
            audited(principal.actor, {
              action: actions[name][after[name] ? 1 : 0],
              env,
              settings: changedSettings(before, { ...before, [name]: after[name] }),
            }),
          ),
        ],
      );
      return revision === undefined ? undefined : after;
    });
  }
}
