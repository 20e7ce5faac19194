import { type PreflightGroup } from '@conclave/center-api';
import { decodeEnv, envKey, formatRef, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredTypes } from '../../fleet/declared/declared-types.js';
import { Instances, type ReaderReport } from '../../fleet/instance/instances.js';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type Candidate, type Proposal } from '../publishing/candidate.js';
import { type DocumentToRelease } from '../publishing/release-request.js';
import { GroupChecks } from './group-checks.js';
import { blockedError, isAccepted, isSilent, obstacles, stateOf } from './preflight-result.js';

/**
 * The pipeline step in which running instances validate a proposal. The pipeline has authorized the caller.
 * `Proposal.preflight` selects whether rejections block.
 */
@Injectable()
export class PreflightCheck {
  /** The rejections that a caller has accepted, until the audit log has them. */
  private readonly accepted = new WeakMap<Proposal, readonly PreflightGroup[]>();

  constructor(
    private readonly instances: Instances,
    private readonly checks: GroupChecks,
    private readonly types: DeclaredTypes,
    private readonly writer: StoreWriter,
  ) {}

  /** @throws CenterError `invalid` (rejects) with the reason `preflight-rejected` or `preflight-unacknowledged`. */
  async check(candidate: Candidate): Promise<void> {
    const { proposal } = candidate;
    const { kind, isUndo, preflight = {} } = proposal;
    if (kind === 'trial') return;
    const isRequired = await isEnforced(candidate);
    const groups = await (isUndo === true
      ? this.ofUndo(candidate, isRequired)
      : this.ofChange(candidate, isRequired));
    if (groups === undefined) return;
    const open = obstacles(groups).filter((group) => !isAccepted(group, preflight));
    const isBlocked = open.length > 0 && (preflight.block === true || isRequired);
    candidate.preflight = {
      state: stateOf(groups),
      isBlocked,
      ...(isRequired && { isEnforced: true }),
      groups,
    };
    preflight.onResult?.(candidate.preflight);
    if (isBlocked && preflight.isDryRun !== true) throw blockedError(open);
    this.accepted.set(
      proposal,
      obstacles(groups).filter((group) => isAccepted(group, preflight)),
    );
  }

  /** Audits an override or acknowledgement. It precedes the commit, so that no such release lacks its entry. */
  async auditAccepted({ proposal }: Candidate): Promise<void> {
    const { caller, env, documents, preflight } = proposal;
    const apps = [...new Set(this.accepted.get(proposal)?.map(({ app }) => app))];
    if (apps.length === 0 || preflight === undefined) return;
    const { override: comment } = preflight;
    const events = documents.map(({ id: { app, namespace } }): AuditEvent => {
      const place = { env, app, namespace, detail: apps.join(', ') };
      return comment === undefined
        ? { action: 'preflight-acknowledged', ...place }
        : { action: 'preflight-overridden', ...place, comment };
    });
    await this.writer.record(caller.actor, ...events);
  }

  private async ofChange(candidate: Candidate, isRequired: boolean): Promise<readonly PreflightGroup[]> {
    const { env, documents, preflight } = candidate.proposal;
    const readers = await this.instances.readers(
      env,
      documents.map(({ id }) => id),
    );
    if (!isRequired)
      return this.checks.run(candidate, readers, preflight?.block === true ? 'blocking' : 'advisory');
    const groups = await this.checks.run(candidate, readers, 'enforced');
    const unchecked = documents.filter(({ id }) => !readers.some((reader) => hasChecked(groups, reader, id)));
    const conflicts = await Promise.all(unchecked.map((document) => this.typeConflicts(document)));
    return [...conflicts.flat(), ...groups];
  }

  /** Undefined during an incident, when an undo must not wait. Another team's silence neither blocks nor exempts it. */
  private async ofUndo(
    candidate: Candidate,
    isRequired: boolean,
  ): Promise<readonly PreflightGroup[] | undefined> {
    if (!isRequired) return undefined;
    const { env, documents } = candidate.proposal;
    const ids = documents.map(({ id }) => id);
    const readers = await this.instances.readers(env, ids);
    const states = await Promise.all(readers.map((reader) => this.instances.stateOf(reader)));
    if (states.some((state) => state !== 'up-to-date' && state !== 'restart-needed')) return undefined;
    const groups = await this.checks.run(candidate, readers, 'undo');
    return groups.some((group) => isSilent(group) && !group.isOtherApp) ? undefined : groups;
  }

  /** A job that is not running cannot validate anything, but its build has declared the types that it needs. */
  private async typeConflicts(document: DocumentToRelease): Promise<readonly PreflightGroup[]> {
    const { id } = document;
    const violations = (await this.types.conflicts(id, document)).map(({ path, expected }) => ({
      namespace: formatRef(id),
      message: `${path}: the newest build declares the type ${expected}`,
      isNew: true,
    }));
    if (violations.length === 0) return [];
    return [{ app: id.app, isOtherApp: false, instances: 0, state: 'rejected', checkedBy: [], violations }];
  }
}

/** True when this instance of the namespace's app has validated the proposal. */
function hasChecked(
  groups: readonly PreflightGroup[],
  { id, shared }: ReaderReport,
  ref: NamespaceRef,
): boolean {
  return (
    id.app === ref.app &&
    shared.includes(formatRef(ref)) &&
    groups.some(
      ({ app, state, checkedBy }) =>
        app === id.app && state !== 'not-checked' && checkedBy.includes(id.instance),
    )
  );
}

async function isEnforced({ reads, proposal }: Candidate): Promise<boolean> {
  const entry = await reads.get(envKey(proposal.env));
  return entry !== null && decodeEnv(entry.text).enforcePreflight === true;
}
