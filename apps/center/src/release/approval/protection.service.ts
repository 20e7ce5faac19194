import { CenterError, type Protection } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import {
  encodeProtection,
  protectionKey,
  protectionOf,
  Protections,
} from '../../pipeline/protection/protections.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { changedSettings } from '../../platform/audit-log/changed-settings.js';
import { Member, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

/** Turns the protection of an environment on and off. */
@Injectable()
export class ProtectionService {
  constructor(
    private readonly client: StoreClient,
    private readonly member: Member,
    private readonly catalogue: Catalogue,
    private readonly protections: Protections,
    private readonly writer: StoreWriter,
  ) {}

  /** @param allowsEmergency default: unchanged. The emergency path ends with the protection. */
  async set(
    principal: Principal,
    env: string,
    isProtected: boolean,
    allowsEmergency?: boolean,
  ): Promise<Protection> {
    principal.checkAdministrator();
    // With authentication disabled, any client can delete the row. A center without login cannot know that.
    if (!this.member.isPresent) await this.protections.checkLogin(principal, env);
    await this.catalogue.require({ kind: 'env', env }, principal);
    if (!isProtected && allowsEmergency === true) {
      const message =
        'only a protected environment has an emergency path; nothing was changed; protect it too';
      throw new CenterError({ code: 'invalid', field: 'allowsEmergency', message });
    }
    if (isProtected && principal.user === undefined) {
      const message =
        'protection needs logins to distinguish users; nothing was changed; ' +
        'enable authentication, and use a member or `conclave center --login`';
      throw new CenterError({ code: 'invalid', message });
    }
    return this.writer.retry('the protection', async () => {
      const key = protectionKey(env);
      const entry = await this.client.kv.get(key);
      const wasAllowed = entry !== null && protectionOf(entry).allowsEmergency;
      const isAllowed = isProtected && (allowsEmergency ?? wasAllowed);
      const events: AuditEvent[] = [];
      if (isProtected !== (entry !== null))
        events.push({
          action: isProtected ? 'env-protected' : 'env-unprotected',
          env,
          settings: changedSettings({ isProtected: entry !== null }, { isProtected }),
        });
      if (isAllowed !== wasAllowed)
        events.push({
          action: isAllowed ? 'env-emergency-allowed' : 'env-emergency-disallowed',
          env,
          settings: changedSettings({ allowsEmergency: wasAllowed }, { allowsEmergency: isAllowed }),
        });
      const result: Protection = { env, isProtected, ...(isAllowed && { allowsEmergency: true }) };
      if (events.length === 0) return result;
      const revision = await this.writer.commit(
        [compare.modRevision(key).equals(entry?.modRevision ?? 0n)],
        [
          isProtected ? op.put(key, encodeProtection(isAllowed)) : op.delete(key),
          ...events.map((event) => audited(principal.actor, event)),
        ],
      );
      return revision === undefined ? undefined : result;
    });
  }
}
