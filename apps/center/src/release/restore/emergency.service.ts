import { type ApprovalStep, CenterError, type EmergencyRestore } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { encodeSegment, formatRef, type NamespaceId, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ApprovalGate } from '../../pipeline/protection/approval-gate.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { couldView } from '../../platform/audit-log/audit-readers.js';
import { canViewReleased } from '../../platform/namespace/sharing.js';
import { findByIdPrefix } from '../../platform/dto/id-prefix.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { StoreWriter, type Write } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';

/** The row shares the transaction of its release, so its size is bounded. */
const listedMax = 100;
const pathLengthMax = 200;

type EmergencyName = Pick<EmergencyRestore, 'env' | 'id'>;

/** The emergency restores that await a review. A review deletes the row, and the audit log keeps both steps. */
@Injectable()
export class EmergencyService {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
    private readonly tombstones: Tombstones,
    private readonly publics: PublicNamespaces,
    private readonly gate: ApprovalGate,
  ) {}

  /** Newest first. */
  async unreviewed(principal: Principal, env: string): Promise<readonly EmergencyRestore[]> {
    principal.checkAnyRole();
    const { entries } = await this.client.kv.range(keyOf({ env, id: '' }), { prefix: true });
    const [deletions, publics] = await Promise.all([this.tombstones.read(), this.publics.read()]);
    const isVisible = ({ app, namespace }: NamespaceRef): boolean =>
      canViewReleased(principal, { env, app, namespace }, publics.has(formatRef({ app, namespace })));
    return entries
      .flatMap(({ text }) => decoded(text) ?? [])
      .filter((row) =>
        placesIn(row).every((place) => couldView(principal, place, row.restored.at, deletions)),
      )
      .map((row) => ({ ...row, notRestored: row.notRestored?.filter(isVisible) }))
      .sort((a, b) => b.restored.at - a.restored.at);
  }

  async review(principal: Principal, name: EmergencyName, comment = ''): Promise<EmergencyRestore> {
    const row = findByIdPrefix(await this.unreviewed(principal, name.env), name.id);
    if (row === undefined) throw notAwaited(name);
    principal.check('releaser', placesIn(row));
    if (
      principal.user === undefined ||
      (await this.gate.obstacle(principal.user, { requested: row.restored, editors: [] })) !== undefined
    ) {
      const message =
        'an emergency restore needs the review of a second user; nothing was changed; ask another releaser';
      throw new CenterError({ code: 'forbidden', message });
    }
    const reviewed = { by: principal.actor, at: this.clock.wall(), comment };
    const writes = [op.delete(keyOf(row)), auditOf('emergency-reviewed', row, reviewed)];
    if ((await this.writer.commit([compare.exists(keyOf(row))], writes)) === undefined)
      throw notAwaited(name);
    return { ...row, reviewed };
  }
}

/** They belong in the transaction of the release, so that no emergency restore escapes its review. */
export function emergencyWrites(row: EmergencyRestore): readonly Write[] {
  const notRestored = row.notRestored
    ?.slice(0, listedMax)
    .map((each) => ({ ...each, path: each.path?.slice(0, pathLengthMax) }));
  return [
    op.put(keyOf(row), JSON.stringify({ version: 1, emergency: { ...row, notRestored } })),
    auditOf('emergency-restored', row, row.restored),
  ];
}

function auditOf(
  action: `emergency-${'restored' | 'reviewed'}`,
  row: EmergencyRestore,
  { by, comment }: ApprovalStep,
): Write {
  const { env, id: subject, releases } = row;
  return audited(by, {
    action,
    env,
    subject,
    drafts: releases.map(formatRef),
    ...(comment !== '' && { comment }),
  });
}

function keyOf({ env, id }: EmergencyName): string {
  return `/conclave/emergencies/${encodeSegment(env, 'env')}/${id}`;
}

/** Undefined for a row that this version cannot read. */
function decoded(text: string): EmergencyRestore | undefined {
  try {
    const { version, emergency } = JSON.parse(text) as { version: unknown; emergency: EmergencyRestore };
    return version === 1 && emergency.releases.length > 0 ? emergency : undefined;
  } catch {
    return undefined;
  }
}

function placesIn({ env, releases }: EmergencyRestore): readonly NamespaceId[] {
  return releases.map(({ app, namespace }) => ({ env, app, namespace }));
}

function notAwaited({ env, id }: EmergencyName): CenterError {
  const message =
    `emergency restore '${id}' does not exist in '${env}', or has already been reviewed; nothing was changed; ` +
    'to list those that await a review, run: conclave config approval list';
  return new CenterError({ code: 'not-found', message });
}
