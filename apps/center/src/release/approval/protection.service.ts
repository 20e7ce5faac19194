import { CenterError, type Protection } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { ClusterService } from '../../fleet/cluster/cluster.service.js';
import { protectionKey, Protections } from '../../pipeline/protection/protections.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { Member, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** Turns the protection of an environment on and off. */
@Injectable()
export class ProtectionService {
  constructor(
    private readonly client: StoreClient,
    private readonly member: Member,
    private readonly cluster: ClusterService,
    private readonly catalogue: Catalogue,
    private readonly protections: Protections,
    private readonly writer: StoreWriter,
  ) {}

  async set(principal: Principal, env: string, isProtected: boolean): Promise<Protection> {
    principal.checkAdministrator();
    // With authentication disabled, any client can delete the row. A center without login cannot know that.
    if (!this.member.isPresent) await this.protections.checkLogin(principal, env);
    await this.catalogue.require({ kind: 'env', env }, principal);
    if (isProtected) await this.checkEnforceable(principal);
    const key = protectionKey(env);
    await this.writer.commit(
      [isProtected ? compare.missing(key) : compare.exists(key)],
      [
        isProtected ? op.put(key, JSON.stringify({ version: 1 })) : op.delete(key),
        audited(principal.actor, {
          action: isProtected ? 'env-protected' : 'env-unprotected',
          env,
        }),
      ],
    );
    return { env, isProtected };
  }

  private async checkEnforceable(principal: Principal): Promise<void> {
    if (principal.user === undefined) {
      const message =
        'protection needs logins to distinguish users; nothing was changed; ' +
        'enable authentication, and use a member or `conclave center --login`';
      throw new CenterError({ code: 'invalid', message });
    }
    // A standalone center sees only etcd API versions.
    if (!this.member.isPresent || this.member.remote !== undefined) return;
    // Members send reports since the release that introduced protection.
    const { members } = await this.cluster.status(principal);
    const names = members.filter(({ report }) => report === undefined).map(({ name }) => name);
    if (names.length === 0) return;
    const message =
      `these members are unreachable or run an older release, which ignores protection: ${names.join(', ')}; ` +
      'nothing was changed; start or upgrade them first';
    throw new CenterError({ code: 'invalid', message });
  }
}
