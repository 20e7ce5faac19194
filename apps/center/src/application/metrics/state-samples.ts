import { type Instance, instanceProblems, type InstanceState } from '@conclave/center-api';
import { type StateView } from '@conclave/client';
import { type InstanceOutcome } from '@conclave/config-model';
import { type INestApplicationContext } from '@nestjs/common';
import { firstValueFrom, type Observable } from 'rxjs';
import { WebhookService } from '../../activity/webhook/webhook.service.js';
import { Catalogue } from '../../catalogue/catalogue.js';
import { KeyringService } from '../../editing/secret/keyring.service.js';
import { type FleetRow, FleetRows } from '../../fleet/instance/fleet-rows.js';
import { Instances } from '../../fleet/instance/instances.js';
import { missingForMs } from '../../fleet/instance/missing-report.js';
import { type JobCondition, JobMonitor } from '../../fleet/scheduled-jobs/job-monitor.js';
import { Principal } from '../../platform/access/principal.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { decodeRollout, type RolloutRow } from '../../release/rollout/rollout-row.js';
import { RolloutRows } from '../../release/rollout/rollout-rows.js';
import { type CenterMetric, type CenterSample, sample } from './metric-catalogue.js';

const recentMs = 15 * 60_000;

/** These states have a series from the start. */
const noRollouts = { running: 0, held: 0, paused: 0, stalled: 0, unreadable: 0 };
const noWebhooks: Record<string, number> = { idle: 0, ok: 0, retrying: 0, failed: 0 };
const noInstances: Record<InstanceState, number> = {
  'up-to-date': 0,
  pending: 0,
  'restart-needed': 0,
  'from-cache': 0,
  unhealthy: 0,
  rejected: 0,
  missing: 0,
  unsupported: 0,
};
const noOutcomes: Record<InstanceOutcome['state'], number> = {
  'in-progress': 0,
  working: 0,
  failed: 0,
  'not-exercised': 0,
};
const noJobs: Record<JobCondition, number> = {
  ok: 0,
  failed: 0,
  lost: 0,
  missed: 0,
  overdue: 0,
  'long-running': 0,
  unreadable: 0,
};

/** Counts the state of all teams. A method resolves to undefined while its watched rows may be out of date. */
export class StateSamples {
  /** When each ended rollout failed, if it did. Keep it subscribed, so that the results are loaded only once. */
  readonly failureTimes$: Observable<StateView<number | undefined>>;
  private counted:
    | {
        readonly inputs: readonly WeakRef<object>[];
        readonly until: number;
        readonly samples: readonly CenterSample[];
      }
    | undefined;

  constructor(private readonly app: INestApplicationContext) {
    const codec = { decode: failureTimeOf };
    this.failureTimes$ = app.get(StoreClient).watch.state('/conclave/rollout-results/', { codec });
  }

  async rollouts(): Promise<readonly CenterSample[] | undefined> {
    const active = await firstValueFrom(this.app.get(RolloutRows).active$);
    const ended = await firstValueFrom(this.failureTimes$);
    if (!isLive(active) || !isLive(ended)) return undefined;
    const counts = { ...noRollouts };
    for (const { value } of active.entries.values()) counts[stateOf(value)] += 1;
    const oldest = this.app.get(CenterClock).wall() - recentMs;
    const failed = [...ended.entries.values()].filter(({ value }) => value !== undefined && value > oldest);
    return [
      ...byState('conclave_center_rollouts', counts),
      sample('conclave_center_rollouts_recently_failed', failed.length),
    ];
  }

  async webhooks(): Promise<readonly CenterSample[]> {
    const counts = { ...noWebhooks };
    for (const { delivery } of await this.app.get(WebhookService).list(Principal.anybody))
      counts[delivery.state] = (counts[delivery.state] ?? 0) + 1;
    return byState('conclave_center_webhooks', counts);
  }

  async keyring(): Promise<readonly CenterSample[]> {
    const { needed, available } = await this.app.get(KeyringService).status(Principal.anybody);
    return [
      sample('conclave_center_keyring_needed_keys', needed.length),
      sample('conclave_center_keyring_missing_keys', needed.filter((id) => !available.includes(id)).length),
    ];
  }

  /** A job counts as production unless its environment is known not to be, so a global one can raise an alert. */
  async schedules(): Promise<readonly CenterSample[] | undefined> {
    const envs = ofKind(await this.app.get(LiveRows).read('catalogue'), 'env');
    const scopes = this.app.get(JobMonitor).conditions();
    if (scopes === undefined) return undefined;
    const otherEnvs = new Set(envs.filter(({ row }) => !row.production).map(({ key }) => key.env));
    const [production, other] = [{ ...noJobs }, { ...noJobs }];
    for (const { scope, conditions } of scopes) {
      const counts = scope.kind !== 'global' && otherEnvs.has(scope.env) ? other : production;
      for (const condition of conditions) counts[condition] += 1;
    }
    return [
      ...byState('conclave_center_scheduled_jobs', production, { production: 'true' }),
      ...byState('conclave_center_scheduled_jobs', other, { production: 'false' }),
    ];
  }

  /** Counts again only when a row has changed or a missing instance has expired, so an idle fleet costs nothing. */
  async instances(): Promise<readonly CenterSample[] | undefined> {
    const rows = this.app.get(LiveRows);
    const fleet = await firstValueFrom(this.app.get(FleetRows).views$);
    const views = [
      fleet,
      await rows.view('instances'),
      await rows.view('config'),
      await rows.view('catalogue'),
    ];
    if (!views.every(isLive)) return undefined;
    const [last, now] = [this.counted, this.app.get(CenterClock).wall()];
    const isUnchanged = views.every(({ entries }, at) => last?.inputs[at]?.deref() === entries);
    if (last !== undefined && isUnchanged && now < last.until) return last.samples;
    const inputs = views.map(({ entries }) => new WeakRef(entries));
    this.counted = { inputs, until: nextExpiry(fleet, now), samples: await this.countInstances() };
    return this.counted.samples;
  }

  /** An instance counts in every state that applies, so that a rejection does not hide a failed health check. */
  private async countInstances(): Promise<readonly CenterSample[]> {
    const instances = this.app.get(Instances);
    const [production, other]: [(readonly Instance[])[], (readonly Instance[])[]] = [[], []];
    for (const [env, isProduction] of await this.productionFlags()) {
      const reports = await instances.select({ env, app: undefined }, () => true, { missing: true });
      (isProduction ? production : other).push(await instances.describe(env, reports));
    }
    return [...instanceSamples(production.flat(), 'true'), ...instanceSamples(other.flat(), 'false')];
  }

  /** By environment. Instances also run in deleted environments, and in those that no user has created. */
  private async productionFlags(): Promise<ReadonlyMap<string, boolean>> {
    const listed = await this.app.get(Catalogue).envs();
    const flags = new Map(listed.map(({ name, isProduction }) => [name, isProduction]));
    for (const { key, row } of ofKind(await this.app.get(LiveRows).read('catalogue'), 'env'))
      flags.set(key.env, row.production);
    return flags;
  }
}

function instanceSamples(instances: readonly Instance[], production: string): readonly CenterSample[] {
  const [states, outcomes] = [{ ...noInstances }, { ...noOutcomes }];
  for (const instance of instances) {
    const problems = instanceProblems(instance);
    if (problems.length === 0) states['up-to-date'] += 1;
    for (const state of problems) states[state] += 1;
    if (instance.missingSince !== undefined) continue;
    const releases = instance.namespaces.flatMap((running) => [running, ...(running.extends ?? [])]);
    for (const state of new Set(releases.flatMap(({ outcome }) => outcome?.state ?? [])))
      outcomes[state] += 1;
  }
  return [
    ...byState('conclave_center_instances', states, { production }),
    ...byState('conclave_center_instance_outcomes', outcomes, { production }),
  ];
}

function isLive({ freshness }: StateView<unknown>): boolean {
  return freshness.kind === 'live';
}

function nextExpiry({ entries }: StateView<FleetRow>, now: number): number {
  let next = Infinity;
  for (const { value } of entries.values())
    if (value.kind === 'missing' && value.since + missingForMs > now)
      next = Math.min(next, value.since + missingForMs);
  return next;
}

function byState(
  name: CenterMetric,
  counts: Readonly<Record<string, number>>,
  labels: CenterSample['labels'] = {},
): readonly CenterSample[] {
  return Object.entries(counts).map(([state, count]) => sample(name, count, { state, ...labels }));
}

function stateOf(row: RolloutRow | undefined): keyof typeof noRollouts {
  if (row === undefined) return 'unreadable';
  const { pause, hold } = row.progress;
  if (pause !== undefined) return pause.code === 'user' ? 'paused' : 'stalled';
  return hold === undefined ? 'running' : 'held';
}

function failureTimeOf(value: Uint8Array): number | undefined {
  const end = decodeRollout(new TextDecoder().decode(value))?.end;
  const isIntended = end?.reason?.code === 'user' || end?.reason?.code === 'superseded';
  return end?.state === 'aborted' && !isIntended ? end.at : undefined;
}
