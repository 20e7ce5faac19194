import { compare, type Revision } from '@conclave/client';
import { encodeSegment, formatRef, type NamespaceRef, refText } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { firstValueFrom, map } from 'rxjs';
import { type AppPlace, readsPrefix } from '../../identity/token/app-rights.js';
import { type GrantRecord, GrantRecords } from '../../identity/token/grant-records.js';
import { placeOf } from '../../identity/token/token-names.js';
import { audited, centerActor } from '../../platform/audit-log/audit-entry.js';
import { Jobs } from '../../platform/jobs/jobs.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { append } from '../../platform/namespace/link-graph.js';
import { decisionOn, isPublic } from '../../platform/namespace/sharing.js';
import { CenterClock, Member, StoreClient } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { GrantUsage } from './grant-usage.js';

const intervalMs = 30_000;
/** A release grants access before it commits. This is far longer than the time in between. */
const graceMs = 60_000;
const dayMs = 86_400_000;
/** A scheduled job is a reader too, although it rarely runs. */
const readerMemoryMs = 30 * dayMs;

/**
 * Revokes the recorded grants that nothing needs. Every center runs it, and each step compares the record, so
 * concurrent centers and a crash between two steps are safe.
 */
@Injectable()
export class GrantRevoker implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly member: Member,
    private readonly users: StoreUsers,
    private readonly rows: LiveRows,
    private readonly records: GrantRecords,
    private readonly clock: CenterClock,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    if (!this.member.isPresent) return;
    this.jobs.add({
      name: 'token-grants',
      trigger: () => every(this.clock, intervalMs).pipe(map(() => [undefined])),
      run: () => this.sweep(),
    });
  }

  async sweep(): Promise<void> {
    const byToken = new Map<string, GrantRecord[]>();
    for (const record of await this.records.list()) append(byToken, record.token, record);
    if (byToken.size === 0) return;
    const tokens = new Set(await this.users.users());
    const instances = await this.rows.read('instances');
    const { entries, revision } = await firstValueFrom(this.rows.views$('config'));
    const config = [...entries.values()].map(({ value }) => value);
    const usages = new Map<string, GrantUsage>();
    for (const [token, records] of byToken) {
      const place = placeOf(token);
      if (place === undefined || !tokens.has(token)) {
        for (const record of records) await this.records.replace(record, undefined);
        continue;
      }
      if (!usages.has(place.env)) usages.set(place.env, new GrantUsage(place.env, config, instances));
      await this.sweepToken(place, records, usages.get(place.env)!, revision);
    }
  }

  private async sweepToken(
    place: AppPlace,
    records: readonly GrantRecord[],
    usage: GrantUsage,
    viewed: Revision,
  ): Promise<void> {
    const now = this.clock.wall();
    const direct = usage.directReads(place.app);
    const isNeeded = await this.neededGrants(place, records, usage, direct);
    for (const record of records) {
      const { base, state } = record;
      const isDue = includesRef(direct, base) && (state.readAt === undefined || now - state.readAt >= dayMs);
      if (isNeeded(base)) await this.keep(record, isDue ? now : state.readAt);
      else if (state.unusedSince === undefined)
        await this.records.replace(record, { ...state, unusedSince: now });
      else if (now - state.unusedSince >= graceMs) await this.revoke(place, record, viewed);
    }
  }

  private async neededGrants(
    { env, app }: AppPlace,
    records: readonly GrantRecord[],
    usage: GrantUsage,
    direct: readonly NamespaceRef[],
  ): Promise<(base: NamespaceRef) => boolean> {
    if (usage.isBehind(app)) return () => true;
    const since = this.clock.wall() - readerMemoryMs;
    const recent = records.filter(({ state: { readAt } }) => readAt !== undefined && readAt > since);
    const read: NamespaceRef[] = [];
    for (const ref of [...direct, ...recent.map(({ base }) => base)]) {
      const isRecorded = records.some(({ base }) => includesRef([base], ref));
      // An instance writes its own report, which must not keep access that the owner has rejected.
      const decision = isRecorded ? await decisionOn(this.client.kv, { ...ref, env }, app) : undefined;
      if (decision !== 'rejected' || (await isPublic(this.client.kv, ref))) read.push(ref);
    }
    let needs = usage.needs(app, read);
    if (records.some(({ base }) => !needs.has(formatRef(base)))) {
      // A namespace that the token reads by a manual grant needs its bases too.
      const recorded = new Set(records.flatMap(({ state }) => state.prefixes));
      const manual = (await this.users.rights(records[0]!.token)).filter(({ key }) => !recorded.has(key));
      needs = usage.needs(app, [...read, ...usage.readableWith(manual)]);
    }
    return (base) => needs.has(formatRef(base));
  }

  private async keep(record: GrantRecord, readAt: number | undefined): Promise<void> {
    const { prefixes, unusedSince, isRevoking = false } = record.state;
    if (isRevoking) await this.restore(record);
    if (isRevoking || unusedSince !== undefined || readAt !== record.state.readAt) {
      await this.records.replace(record, { prefixes, readAt });
    }
  }

  /** @param viewed the revision of the releases that showed the grant to be unused. */
  private async revoke(place: AppPlace, record: GrantRecord, viewed: Revision): Promise<void> {
    const { token, base, state } = record;
    const releases = `/conclave/config/${encodeSegment(place.env, 'env')}/`;
    const conditions = [compare.modRevision(releases, { prefix: true }).lessThan(viewed + 1n)];
    const revision = await this.records.replace(record, { ...state, isRevoking: true }, { conditions });
    if (revision === undefined) return;
    for (const right of await this.users.rights(token)) {
      // Any other access to the prefix was set by an administrator.
      if (!right.isPrefix || right.access !== 'read' || !state.prefixes.includes(right.key)) continue;
      // Another center may have been faster.
      await this.users.revokeRight(token, right).catch(tolerate('PermissionNotGranted', 'RoleNotFound'));
    }
    const event = { action: 'grant-revoked', ...place, subject: token, detail: refText(base) } as const;
    const operations = [audited(centerActor, event)];
    if ((await this.records.replace({ ...record, revision }, undefined, { operations })) !== undefined)
      return;
    // A release has added the link again in the meantime.
    const latest = (await this.records.list(token)).find((each) => includesRef([each.base], base));
    if (latest !== undefined && latest.state.unusedSince === undefined) await this.restore(latest);
  }

  private async restore({ token, state }: GrantRecord): Promise<void> {
    const present = new Set((await this.users.rights(token)).map(({ key }) => key));
    for (const prefix of state.prefixes) {
      if (!present.has(prefix)) await this.users.grantRight(token, readsPrefix(prefix));
    }
  }
}
