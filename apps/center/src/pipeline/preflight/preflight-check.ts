import { type PreflightGroup } from '@conclave/center-api';
import { decodeEnv, envKey, formatRef, type NamespaceRef } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredTypes } from '../../fleet/declared/declared-types.js';
import { DeclaredService } from '../../fleet/declared/declared.service.js';
import { Instances, type ReaderReport } from '../../fleet/instance/instances.js';
import { Principal } from '../../platform/access/principal.js';
import { type AuditEvent } from '../../platform/audit-log/audit-events.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { protectionKey } from '../protection/protections.js';
import { type Candidate, type Proposal } from '../publishing/candidate.js';
import { type Clearance, type DocumentToRelease } from '../publishing/release-request.js';
import { GroupChecks } from './group-checks.js';
import { HiddenApps } from './hidden-apps.js';
import { blockedError, isSilent, obstacles, openObstacles, stateOf } from './preflight-result.js';
import { ResourceChecks, type UntriedReason } from './resource-checks.js';

/** What preflight does with one proposal. */
interface Rules {
  /** Silence blocks too. */
  readonly isEnforced: boolean;
  /** False only for an emergency restore, which cannot override a rejection. */
  readonly blocks: boolean;
  readonly triesResources: boolean;
}

/** The pipeline step in which running instances validate a proposal. The pipeline has authorized the caller. */
@Injectable()
export class PreflightCheck {
  /** The rejections that a caller has accepted, until the audit log has them. */
  private readonly accepted = new WeakMap<Proposal, readonly PreflightGroup[]>();
  /** The results that list resources, before any has been tried. */
  private readonly checked = new WeakMap<
    Candidate,
    { readonly groups: readonly PreflightGroup[]; readonly rules: Rules }
  >();

  constructor(
    private readonly instances: Instances,
    private readonly checks: GroupChecks,
    private readonly resources: ResourceChecks,
    private readonly types: DeclaredTypes,
    private readonly declared: DeclaredService,
    private readonly writer: StoreWriter,
  ) {}

  /** @throws CenterError `invalid` (rejects) with the reason `preflight-rejected` or `preflight-unacknowledged`. */
  async check(candidate: Candidate): Promise<void> {
    const { proposal } = candidate;
    const { kind, isUndo, preflight = {} } = proposal;
    if (kind === 'trial') return;
    const rules = await rulesOf(candidate);
    const groups = await (isUndo === true ? this.ofUndo(candidate, rules) : this.ofChange(candidate, rules));
    if (groups === undefined) return;
    const hasResources = groups.some((group) => this.resources.isOffered(group));
    if (!hasResources) return this.conclude(candidate, groups, rules);
    this.checked.set(candidate, { groups, rules });
    const untried = await whyUntried(candidate, rules);
    const isObstructed = openObstacles(proposal, groups).length > 0;
    if (untried === undefined && preflight.isDryRun === true && !isObstructed) return this.connect(candidate);
    const listed = groups.map((group) => this.resources.untried(proposal, group, untried ?? 'not-requested'));
    this.conclude(candidate, listed, rules);
  }

  /**
   * Tries resources for a change that the gate has cleared. An undo and an emergency restore have no approval, and must
   * not wait. The canaries of a promotion have connected already.
   *
   * @throws like {@link check}.
   */
  async connectIfCleared(candidate: Candidate, { approval }: Clearance): Promise<void> {
    const { kind, isUndo, restore } = candidate.proposal;
    if (this.checked.get(candidate)?.rules.triesResources !== true) return;
    if (kind === 'promotion' || isUndo === true || restore?.emergency !== undefined) return;
    if (approval?.request !== undefined || (await mayReleaseAlone(candidate))) await this.connect(candidate);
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

  private async connect(candidate: Candidate): Promise<void> {
    const checked = this.checked.get(candidate);
    if (checked === undefined) return;
    const groups = await Promise.all(
      checked.groups.map((group) => this.resources.tried(candidate.proposal, group)),
    );
    this.conclude(candidate, groups, checked.rules);
  }

  private conclude(candidate: Candidate, groups: readonly PreflightGroup[], rules: Rules): void {
    const { proposal } = candidate;
    const { caller, env, preflight = {} } = proposal;
    const hidden = new HiddenApps(caller, env);
    const open = openObstacles(proposal, groups);
    const isBlocked = open.length > 0 && rules.blocks;
    candidate.preflight = {
      state: stateOf(groups),
      isBlocked,
      ...(rules.isEnforced && { isEnforced: true }),
      groups,
    };
    preflight.onResult?.({ ...candidate.preflight, groups: hidden.inGroups(groups) }, groups);
    if (isBlocked && preflight.isDryRun !== true) throw blockedError(hidden.inGroups(open));
    this.accepted.set(
      proposal,
      obstacles(proposal, groups).filter((group) => !open.includes(group)),
    );
  }

  private async ofChange(candidate: Candidate, rules: Rules): Promise<readonly PreflightGroup[]> {
    const { env, documents } = candidate.proposal;
    const readers = await this.instances.readers(
      env,
      documents.map(({ id }) => id),
    );
    const misspelled = await this.misspelledKeys(candidate.proposal);
    if (!rules.isEnforced)
      return [
        ...misspelled,
        ...(await this.checks.run(candidate, readers, rules.blocks ? 'blocking' : 'urgent')),
      ];
    const groups = await this.checks.run(candidate, readers, 'enforced');
    const unchecked = documents.filter(({ id }) => !readers.some((reader) => hasChecked(groups, reader, id)));
    const conflicts = await Promise.all(unchecked.map((document) => this.typeConflicts(document)));
    return [...misspelled, ...conflicts.flat(), ...groups];
  }

  /** Undefined during an incident, when an undo must not wait. Another team's silence neither blocks nor exempts it. */
  private async ofUndo(
    candidate: Candidate,
    { isEnforced }: Rules,
  ): Promise<readonly PreflightGroup[] | undefined> {
    if (!isEnforced) return undefined;
    const { env, documents } = candidate.proposal;
    const ids = documents.map(({ id }) => id);
    const readers = await this.instances.readers(env, ids);
    const untroubled = await Promise.all(readers.map((reader) => this.instances.isUntroubled(reader)));
    if (untroubled.includes(false)) return undefined;
    const groups = await this.checks.run(candidate, readers, 'urgent');
    return groups.some((group) => isSilent(group) && !group.isOtherApp) ? undefined : groups;
  }

  /** A job that is not running cannot validate anything, but its build has declared the types that it needs. */
  private async typeConflicts(document: DocumentToRelease): Promise<readonly PreflightGroup[]> {
    const { id } = document;
    const conflicts = await this.types.conflicts(id, document);
    return declaredRejection(
      id,
      conflicts.map(({ path, expected }) => `${path}: the newest build declares the type ${expected}`),
    );
  }

  /** Instances accept a misspelled key, because they ignore it. Only a draft can introduce one. */
  private async misspelledKeys({ kind, caller, documents }: Proposal): Promise<readonly PreflightGroup[]> {
    if ((kind !== 'release' && kind !== 'rollout') || !(caller instanceof Principal)) return [];
    const groups = documents.map(async (document) => {
      const found = await this.declared.misspellings(caller, document.id, document);
      return declaredRejection(
        document.id,
        found.map(({ path, intended }) => `${path}: nothing reads this new key; did you mean ${intended}?`),
      );
    });
    return (await Promise.all(groups)).flat();
  }
}

/** A group without instances, for violations of an app's declared keys. There is none without messages. */
function declaredRejection(id: NamespaceRef, messages: readonly string[]): readonly PreflightGroup[] {
  if (messages.length === 0) return [];
  const violations = messages.map((message) => ({ namespace: formatRef(id), message, isNew: true }));
  return [{ app: id.app, isOtherApp: false, instances: 0, state: 'rejected', checkedBy: [], violations }];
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

/** Undefined when a dry run may try resources. */
async function whyUntried(
  candidate: Candidate,
  { triesResources }: Rules,
): Promise<UntriedReason | undefined> {
  const { isUndo, preflight } = candidate.proposal;
  if (isUndo === true || (!triesResources && preflight?.connect !== true)) return 'not-requested';
  if (!(await mayReleaseAlone(candidate))) return 'not-permitted';
  return preflight?.connect === true ? undefined : 'not-requested';
}

async function mayReleaseAlone({ proposal: { caller, env, documents }, reads }: Candidate): Promise<boolean> {
  return (
    documents.every(({ id }) => caller.may('releaser', id)) && (await reads.get(protectionKey(env))) === null
  );
}

async function rulesOf({ reads, proposal: { env, preflight, restore } }: Candidate): Promise<Rules> {
  const entry = await reads.get(envKey(env));
  const row = entry === null ? undefined : decodeEnv(entry.text);
  const isEnforced = row?.enforcePreflight === true;
  const isRequested = isEnforced || preflight?.block === true;
  return {
    isEnforced,
    blocks: isRequested || restore?.emergency === undefined,
    triesResources: isRequested || row?.production === true,
  };
}
