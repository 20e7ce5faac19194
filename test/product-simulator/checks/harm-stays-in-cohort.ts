import { type AuditEntry, type Commit, entryOf } from '../model/model.js';
import { areSame, decrypted, leavesOf, type Values } from '../model/values.js';
import { type Request } from '../world/api.js';
import { brokenRules } from '../world/builds.js';
import { ownNamespaces, restartOnlyPath } from '../world/cast.js';
import { type Instance, type InstanceEvent } from '../world/instance.js';
import { Checker } from './checker.js';
import { editOf } from './edits.js';
import { RolloutRecord } from './rollout-record.js';

const failureReasons = ['rejected', 'unhealthy', 'handler-failed', 'restarted', 'absent', 'no-survivor'];
/** The driver learns of a canary's values through its report, which is delayed by up to this long. */
const reportDelayMs = 3_000;

interface AbortedValue {
  readonly env: string;
  readonly name: string;
  readonly path: string;
  readonly value: unknown;
}

/** A harmful value reaches only the selected canaries and their replacements, unless a user decides otherwise. */
export class HarmStaysInCohort extends Checker {
  private readonly records = new Map<string, RolloutRecord>();
  /** The newest process with each ID. */
  private readonly instances = new Map<string, Instance>();
  /** By instance ID and namespace. */
  private readonly changedAt = new Map<string, { values: Values; at: number }>();
  private aborted: readonly AbortedValue[] = [];
  private request: { includeAborted?: boolean; preflight?: { acknowledge?: string[] } } = {};

  onRequest(request: Request): void {
    if (/^POST \/(releases|rollouts)$/.test(request.route)) this.request = request.body ?? {};
    const edit = editOf(request);
    if (edit === undefined) return;
    this.aborted = this.aborted.filter((each) => !edit.touches(each, each.path));
    for (const { edits } of this.records.values()) edits.push(edit);
  }

  onInstance(instance: Instance, event: InstanceEvent): void {
    const { id } = instance.options;
    this.instances.set(id, instance);
    for (const [name, { values }] of event.kind === 'values' ? instance.running : []) {
      const known = this.changedAt.get(id + name);
      if (known === undefined || !areSame(known.values, values))
        this.changedAt.set(id + name, { values, at: this.world.time.now });
    }
    for (const record of this.records.values())
      if (record.cohort.includes(id)) record.onCanary(instance, event);
  }

  override onCommit(commit: Commit): void {
    if (entryOf(commit, 'released') !== undefined && entryOf(commit, 'rollout-promoted') === undefined)
      this.checkRelease(commit);
    for (const entry of commit.audit.filter(({ action }) => action.startsWith('rollout-')))
      this.onAction(commit, entry);
    if (commit.before === commit.after && commit.audit.length === 0) return;
    for (const record of this.records.values()) this.followCohort(record, commit);
  }

  private onAction(commit: Commit, { action, detail: id = '', env = '', by, reason = '' }: AuditEntry): void {
    if (action === 'rollout-started') return this.begin(commit, env, id);
    const record = this.records.get(id);
    if (record === undefined) return;
    if (action === 'rollout-resumed') record.isDecided = true;
    if (action === 'rollout-promoted' && by.kind !== 'person') this.checkPromotion(record, commit);
    if (action === 'rollout-aborted' && (reason === 'user' || failureReasons.includes(reason)))
      this.withhold(record);
    if (action === 'rollout-aborted' && failureReasons.includes(reason)) this.checkAbort(record, reason);
    if (action === 'rollout-promoted' || action === 'rollout-aborted') this.records.delete(id);
  }

  private begin({ after }: Commit, env: string, id: string): void {
    const frozen = this.model.frozen(env).filter(({ rollout }) => rollout === id);
    const proposed = after.with(frozen.map(({ name, document }) => [`${env}/${name}`, document]));
    const row = this.model.rollouts(env).find((each) => each.id === id)!;
    const record = new RolloutRecord(
      row,
      this.world.time.now,
      after,
      proposed,
      this.request.preflight?.acknowledge ?? [],
    );
    this.records.set(id, record);
    this.aborted = this.aborted.filter((each) => each.env !== env || !record.names.includes(each.name));
  }

  private followCohort(record: RolloutRecord, { after }: Commit): void {
    const { id, env } = record.row;
    const cohort = after.cohortOf(id);
    const { step } = this.model.rollouts(env).find((each) => each.id === id)?.progress ?? record;
    const { harm } = record;
    for (const added of cohort.filter((each) => !record.cohort.includes(each))) {
      const instance = this.instances.get(added);
      record.joinedAt.set(added, this.world.time.now);
      // The center may select an instance that has just failed.
      if (instance?.isResponsive !== true || !instance.isHealthy || instance.isRejecting)
        record.troubledApps.add(added.split('-')[0]);
      if (harm === undefined || record.isDecided || instance === undefined) continue;
      const message = `${added} got the value after ${harm.instance} suffered from it (${harm.kind})`;
      if (step > record.step) this.report(advanceKind(harm.kind), message);
      else if (!cohort.includes(harm.instance) && instance.startedAt < record.stepStartedAt)
        this.report('spread-to-running-instance', message);
    }
    if (step > record.step) record.stepStartedAt = this.world.time.now;
    record.step = step;
    record.cohort = cohort;
  }

  private checkPromotion(record: RolloutRecord, { before }: Commit): void {
    const { harm, row, names } = record;
    if (record.isDecided) return;
    if (harm !== undefined)
      return this.report(
        advanceKind(harm.kind),
        `a rollout was promoted after ${harm.instance} suffered from it (${harm.kind})`,
      );
    for (const instance of record.cohort.flatMap((id) => this.instances.get(id) ?? [])) {
      const { id, app, build } = instance.options;
      const affected = ownNamespaces(app).filter((name) =>
        before.layers(row.env, name, id).some((layer) => names.includes(layer)),
      );
      // An instance that joins during a step does not restart its bake, or a growing fleet would never finish.
      const ages = affected
        .map((name) => this.changedAt.get(id + name)?.at ?? 0)
        .filter((at) => at > Math.max(record.joinedAt.get(id)!, instance.readyAt) + reportDelayMs)
        .map((at) => this.world.time.now - at);
      if (ages.some((age) => age > reportDelayMs && age < row.plan.bakeMs - reportDelayMs))
        this.report(
          'bake-not-restarted',
          `a rollout was promoted ${Math.min(...ages)} ms after the values of ${id} changed`,
        );
      const valueFor = (name: string, reader: string): unknown =>
        before.effective(row.env, name, reader).get(restartOnlyPath);
      const isUntested = (name: string): boolean =>
        instance.startup.has(name) &&
        ![instance.startup.get(name), valueFor(name, 'outsider')].includes(valueFor(name, id));
      if (instance.isResponsive && affected.some(isUntested))
        this.report(
          'advanced-without-restart',
          `a rollout was promoted although ${id} kept its startup value`,
        );
      const broken = brokenRules(
        build,
        ownNamespaces(app).map((name) => before.withoutTrials().effective(row.env, name, id)),
      );
      if (broken.length > 0 && instance.isRejecting && affected.length === 2)
        this.report('advanced-after-rejection', `a rollout was promoted although ${id} rejects it`);
    }
  }

  private withhold(record: RolloutRecord): void {
    const { row } = record;
    // A user who has set the same value again since the start has decided on it.
    const changes = record
      .changes()
      .filter(
        ({ name, path, after }) =>
          after !== undefined &&
          !record.edits.some(
            (edit) => edit.env === row.env && edit.name === name && edit.leaves.get(path) === after,
          ),
      );
    this.aborted = [
      ...this.aborted,
      ...changes.map(({ name, path, after }) => ({ env: row.env, name, path, value: decrypted(after) })),
    ];
  }

  private checkAbort(record: RolloutRecord, reason: string): void {
    const { troubledApps, acknowledged } = record;
    const isCutOff = record.cohort.some((id) => this.instances.get(id)?.isCutOff === true);
    if (troubledApps.size === 0 && !isCutOff)
      this.report('abort-without-harm', `a rollout was aborted (${reason}), although no canary failed`);
    else if (
      troubledApps.size > 0 &&
      [...troubledApps].every((app) => acknowledged.includes(app)) &&
      reason === 'rejected'
    )
      this.report(
        'acknowledged-app-aborts',
        `${acknowledged.join()} aborted a rollout whose start accepted its rejection`,
      );
  }

  private checkRelease({ released, before, after }: Commit): void {
    for (const { env, name } of released) {
      const [old, next] = [before, after].map((state) =>
        leavesOf(state.document(env, name)?.values ?? new Map()),
      );
      const returned = this.aborted.filter(
        (each) =>
          each.env === env &&
          each.name === name &&
          decrypted(next.get(each.path)) === each.value &&
          decrypted(old.get(each.path)) !== each.value,
      );
      this.aborted = this.aborted.filter((each) => !returned.includes(each));
      if (returned.length > 0 && this.request.includeAborted !== true)
        this.report(
          'aborted-value-released',
          `a release of ${name} included ${returned[0].path}, whose rollout was aborted`,
        );
    }
  }
}

function advanceKind(harm: string): string {
  return harm === 'unhealthy' ? 'advanced-while-unhealthy' : 'advanced-without-canary';
}
