import {
  type FrozenDraft,
  type Rollout,
  type RolloutCanary,
  type RolloutPreview,
  type RolloutReason,
  type RolloutRequests,
} from '@conclave/center-api';
import { type ReaderReport } from '../../fleet/instance/instances.js';
import { shownMessage, viewFilter } from '../../fleet/instance/report-messages.js';
import { nameOf } from '../../fleet/processes/identity.js';
import { type Principal } from '../../platform/access/principal.js';
import { type PublicRefs } from '../../platform/store/public-namespaces.js';
import { appView, findingView } from '../evidence/requests-view.js';
import { effectOf } from './canary-work.js';
import { ableToTest, additions, isEligible, stateOf } from './cohort.js';
import { type Reader } from './readers.js';
import { remainingInstances } from './remaining-instances.js';
import { type Canary, type RolloutRow, type StoredReason } from './rollout-row.js';
import { untestedJobs } from './untested-jobs.js';

const namedMax = 100;

export function canView(principal: Principal, { env, documents }: RolloutRow): boolean {
  return documents.some(({ app, namespace }) => principal.may('viewer', { env, app, namespace }));
}

/** Instances of other teams count, as in a release's progress, but are not named. */
export function rolloutView(
  principal: Principal,
  row: RolloutRow,
  publics: PublicRefs,
  readers: readonly Reader[],
  frozen?: ReadonlyMap<number, FrozenDraft>,
): Rollout {
  const { id, env, plan, comment, by, startedAt, progress, end } = row;
  const byName = new Map(readers.map((reader) => [nameOf(reader), reader]));
  const canaries = progress.cohort.map((canary): RolloutCanary => {
    const { app, instance } = canary;
    return { app, instance, state: stateOf(canary, byName.get(nameOf(canary))) };
  });
  const healthy = canaries.filter(({ state }) => state === 'healthy');
  const jobs = named(principal, env, end?.jobs ?? untestedJobs(progress.cohort, readers));
  const joining = joiningCount(row, readers);
  const reason = end === undefined ? progress.pause : end.reason;
  return {
    ...{ id, env, plan, comment, by, startedAt },
    ...(row.approval?.by !== undefined && { approvedBy: row.approval.by }),
    documents: row.documents
      .map(({ app, namespace, release, paths }, at) => {
        const content = frozen?.get(at);
        return { app, namespace, release, paths, ...(content === undefined ? {} : { frozen: content }) };
      })
      .filter(({ app, namespace }) => principal.may('viewer', { env, app, namespace })),
    state: stateOfRollout(row),
    ...(end === undefined ? {} : { endedAt: end.at }),
    ...(end?.by !== undefined && { promotedBy: end.by }),
    ...(reason === undefined ? {} : { reason: visibleReason(principal, env, publics, reason) }),
    ...(progress.hold === undefined ? {} : { hold: progress.hold }),
    step: progress.step,
    // A confirmation begins when the bake time is over, which the stored time does not show yet.
    bakedMs: end?.state === 'promoted' && progress.isConfirming ? plan.bakeMs : progress.bakedMs,
    ...(end === undefined && progress.pause === undefined && progress.isConfirming
      ? { isConfirming: true }
      : {}),
    selected: end?.selected ?? canaries.length,
    healthy: healthy.length,
    ...(joining > 0 && { joining }),
    ...(jobs.length > 0 && { jobs }),
    ...(row.expectErrors !== undefined && { expectErrors: row.expectErrors }),
    canaries: named(principal, env, [...canaries.filter(({ state }) => state !== 'healthy'), ...healthy]),
  };
}

export function requestsView(principal: Principal, row: RolloutRow): RolloutRequests | undefined {
  const { apps, findings = [] } = row.progress.requests ?? {};
  if (apps === undefined) return undefined;
  const isViewed = (app: string): boolean => principal.may('viewer', { env: row.env, app });
  return {
    apps: apps.filter(({ app }) => isViewed(app)).map(appView),
    findings: findings.map((finding) => ({
      ...findingView(finding, isViewed),
      effect: effectOf(row, finding),
    })),
  };
}

export function remainingView(
  principal: Principal,
  row: RolloutRow,
  reports: readonly ReaderReport[],
): Rollout['remaining'] {
  const all = remainingInstances(row, reports).map(({ id: { app, instance } }) => ({ app, instance }));
  return all.length === 0 ? undefined : { count: all.length, instances: named(principal, row.env, all) };
}

export function previewOf(
  principal: Principal,
  { env, plan }: Pick<RolloutRow, 'env' | 'plan'>,
  readers: readonly Reader[],
): RolloutPreview {
  const eligible = readers.filter(isEligible);
  const cohort: Canary[] = [];
  const steps = plan.steps.map((target, at) => {
    const added = additions(target, cohort, readers, { withLeaders: at === plan.steps.length - 1 });
    cohort.push(...added);
    const names = added.map(({ app, instance }) => ({ app, instance }));
    return { target, size: cohort.length, added: named(principal, env, names) };
  });
  const unchecked = eligible.filter(({ health }) => health === undefined).length;
  const uncounted = eligible.filter(({ countsRequests }) => !countsRequests).length;
  return { readers: readers.length, eligible: eligible.length, unchecked, uncounted, steps };
}

/** The driver stores a new step before its canaries, so the cohort is that of the previous step for a moment. */
function joiningCount({ plan, progress, end }: RolloutRow, readers: readonly Reader[]): number {
  const { step, cohort, surroundings, replacements, pause } = progress;
  const hasBegunBake = surroundings !== undefined;
  if (end !== undefined || pause !== undefined || hasBegunBake || replacements > 0) return 0;
  const withLeaders = step === plan.steps.length - 1 && progress.hasLeaders !== true;
  return additions(plan.steps[step]!, cohort, ableToTest(readers, progress), { withLeaders }).length;
}

function stateOfRollout({ plan, progress, end }: RolloutRow): Rollout['state'] {
  if (end !== undefined) return end.state;
  if (progress.pause !== undefined) return 'paused';
  return progress.bakedMs === plan.bakeMs ? 'waiting' : 'running';
}

function visibleReason(
  principal: Principal,
  env: string,
  publics: PublicRefs,
  { sources = [], ...reason }: StoredReason,
): RolloutReason {
  const { app, code, detail } = reason;
  if (app !== undefined && !principal.may('viewer', { env, app })) return { code };
  return detail === undefined
    ? reason
    : { ...reason, detail: shownMessage(detail, sources, viewFilter(principal, env, publics)) };
}

function named<T extends { readonly app: string }>(
  principal: Principal,
  env: string,
  instances: readonly T[],
): readonly T[] {
  return instances.filter(({ app }) => principal.may('viewer', { env, app })).slice(0, namedMax);
}
