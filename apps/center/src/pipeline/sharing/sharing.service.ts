import { CenterError, type LinkDecision, type PrivateLink } from '@conclave/center-api';
import { op } from '@conclave/client';
import {
  decodeSegment,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  refText,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { checkNotDeleted } from '../../platform/namespace/deleted.js';
import { dependentsOf } from '../../platform/namespace/dependents.js';
import {
  canViewReleased,
  decisionKey,
  decisionOn,
  decisionsPrefix,
  isPublic,
} from '../../platform/namespace/sharing.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { Readership } from '../../platform/store/readership.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { ExtendsGrants } from './extends-grants.js';

interface Link {
  readonly base: NamespaceId;
  readonly app: string;
  readonly dependents: NamespaceId[];
}

/** Lists the links to other apps' private namespaces, and records what their owners decide. */
@Injectable()
export class SharingService {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly grants: ExtendsGrants,
    private readonly writer: StoreWriter,
    private readonly tombstones: Tombstones,
    private readonly readership: Readership,
  ) {}

  /** The links of which the caller can view either end, and the unused approvals for the caller's apps. */
  async links(principal: Principal, env: string): Promise<readonly PrivateLink[]> {
    principal.checkAnyRole();
    const declared = ofKind(await this.rows.read('catalogue'), 'namespace');
    const shared = new Set(declared.filter(({ row }) => row.public).map(({ key }) => formatRef(key.ref)));
    const canViewEnd = ({ base, dependents }: Link): boolean =>
      [base, ...dependents].some((id) => principal.may('viewer', id));
    const released = ofKind(await this.rows.read('config'), 'current').filter(
      ({ key }) => key.id.env === env,
    );
    // A restored app can extend a base that was purged meanwhile, which has no owner who could decide.
    const existing = new Set(
      [...declared.map(({ key }) => key.ref), ...released.map(({ key }) => key.id)].map(formatRef),
    );
    const isPrivate = (base: NamespaceRef): boolean =>
      existing.has(formatRef(base)) && !shared.has(formatRef(base));
    const links = (await this.find(env, isPrivate)).filter(
      (link) =>
        canViewEnd(link) || (link.dependents.length === 0 && principal.may('viewer', { env, app: link.app })),
    );
    const shown = await Promise.all(
      links.map(async (link) => {
        // The cached rows may not have the caller's last change yet.
        if (await isPublic(this.client.kv, link.base)) return [];
        const decision = await decisionOn(this.client.kv, link.base, link.app);
        if (link.dependents.length === 0 && decision !== 'approved') return [];
        return [shownLink(principal, link, shared, decision)];
      }),
    );
    return shown.flat();
  }

  /** A decision changes no release, so running instances are not affected. @throws CenterError (rejects). */
  async decide(
    principal: Principal,
    base: NamespaceId,
    app: string,
    decision: LinkDecision,
  ): Promise<PrivateLink> {
    const { env, namespace } = base;
    principal.check('admin', [{ env, app: base.app, namespace }]);
    await checkNotDeleted(this.client, [base]);
    if (await isPublic(this.client.kv, base)) {
      const message = `${refText(base)} is public, so every app can extend it; nothing was changed; make it private first`;
      throw new CenterError({ code: 'invalid', message });
    }
    const links = await this.find(env, (ref) => formatRef(ref) === formatRef(base));
    const link = links.find((each) => each.app === app);
    if (link === undefined) {
      const message = `no release of '${app}' in ${env} extends ${refText(base)}; nothing was changed; check the list of private links`;
      throw new CenterError({ code: 'not-found', message });
    }
    const event = { action: `link-${decision}`, env, app: base.app, namespace, subject: app } as const;
    await this.writer.write(op.put(decisionKey(base, app), decision), audited(principal.actor, event));
    if (decision === 'approved') {
      await this.grants.letReadExtended(
        link.dependents.map((id) => ({ id, extends: [base] })),
        principal.actor,
      );
      await this.readership.widened({ ref: base });
    }
    return shownLink(principal, link, new Set(), decision);
  }

  /** The links in current and gray releases, and those that have only a decision. */
  private async find(env: string, matches: (base: NamespaceRef) => boolean): Promise<readonly Link[]> {
    const links = new Map<string, Link>();
    const linkOf = (ref: NamespaceRef, app: string): Link => {
      const base = { env, ...ref };
      const key = decisionKey(base, app);
      if (!links.has(key)) links.set(key, { base, app, dependents: [] });
      return links.get(key)!;
    };
    const rows = await this.rows.read('config');
    const deletions = await this.tombstones.read();
    for (const { id, base } of dependentsOf([...ofKind(rows, 'current'), ...ofKind(rows, 'gray')], { env })) {
      if (id.app !== base.app && matches(base) && !deletions.hides(id))
        linkOf(base, id.app).dependents.push(id);
    }
    const prefix = decisionsPrefix(env);
    for (const { key } of (await this.client.kv.range(prefix, { prefix: true, keysOnly: true })).entries) {
      const [owner = '', namespace = '', app = ''] = key
        .slice(prefix.length)
        .split('/')
        .map((name) => decodeSegment(name));
      if (matches({ app: owner, namespace })) linkOf({ app: owner, namespace }, app);
    }
    return [...links]
      .filter(([, { base }]) => !deletions.hides(base))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, link]) => link);
  }
}

function shownLink(
  principal: Principal,
  { base: { env, ...base }, app, dependents }: Link,
  shared: ReadonlySet<string>,
  decision: LinkDecision | undefined,
): PrivateLink {
  const visible = dependents.filter((id) => canViewReleased(principal, id, shared.has(formatRef(id))));
  const namespaces = [...new Set(visible.map(({ namespace }) => namespace))].sort();
  return { env, base, app, namespaces, ...(decision === undefined ? {} : { decision }) };
}
