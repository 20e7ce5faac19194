import { defaultVerdictBakeMs } from '@conclave/center-api';
import { formatRef, requestsCapability } from '@conclave/config-model';
import { buildOf, processOf } from '../../fleet/processes/identity.js';
import { mayReturn, type Process } from '../../fleet/processes/lifecycle.js';
import { type StoredPast, type StoredRequests } from '../../fleet/verdict/stored-requests.js';
import { type RestartGroup, type StoredVerdict, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type DriverView } from '../evidence/driver-view.js';
import { workIn } from '../evidence/past.js';
import { RequestWatch } from '../evidence/request-watch.js';
import { acrossBuilds, type Change, type Counted, countedOf } from '../evidence/sampling.js';
import { allRoutes, servedIn, totalOf } from '../evidence/tally.js';
import { type Addition } from './follow-up.js';
import { boundedEvidence, evidenceOf } from './grouped-findings.js';
import { failedWork } from './release-work.js';
import { failedEnds, type Generations, generationsOf, startOf } from './restart-groups.js';
import { type VerdictWrites } from './verdict-writes.js';

/** A decision reads every process, and nothing here is more urgent than a round of counts. */
const decisionMs = 900;
/** Many watches can wait for weeks, so in a large fleet they look for their first successor less often. */
const waitingMsPerProcess = 2;
/** A baseline covers five minutes. It is renewed, because a deployment may stop all predecessors before it starts a process. */
const baselineMs = 5 * 60_000;
/** How long work that looks worse can extend the first minute. */
const extensionMs = 30_000;
/** How long successors are watched that get no work, or of which none lasts. */
const groupMaxMs = 60 * 60_000;
/** An app that is never deployed again must not keep a center busy. */
const waitMaxMs = 30 * 24 * 60 * 60_000;

/** When a center has first seen a group's successor up, and working. */
interface FirstRun {
  readonly upAt: number;
  workedAt?: number | undefined;
}

/**
 * Watches a release after its verdict, until processes have run its restart-only values for a minute. It compares them
 * with their predecessors of any build. It rolls nothing back, because a deployment also changes code.
 */
export class RestartWatch {
  readonly phase = 'restart';
  private readonly work: RequestWatch;
  private requests: StoredRequests;
  /** By the build under which a group's work is compared. */
  private readonly runs = new Map<string, FirstRun>();
  /** The groups whose successors have continued a crash loop. The history forgets its first crashes within minutes. */
  private readonly crashLoops = new Set<string>();
  private baselineAt: number;
  private decidedAt = -Infinity;
  private pauseMs = decisionMs;
  private isClosed = false;

  constructor(
    private readonly fleet: DriverView,
    private readonly writes: VerdictWrites,
    row: VerdictRow,
  ) {
    this.work = new RequestWatch(fleet.sources.probes, fleet.sources.clock);
    this.requests = { pasts: row.restartWatch!.pasts, changedCalls: row.restartWatch!.changedCalls };
    this.baselineAt = row.releasedAt;
  }

  close(): void {
    this.isClosed = true;
  }

  /** Calls must not overlap. */
  async advance(stored: StoredVerdict): Promise<void> {
    const { fleet } = this;
    const now = fleet.sources.clock.wall();
    if (this.isClosed || !fleet.isLive || Math.abs(now - this.decidedAt) < this.pauseMs) return;
    this.decidedAt = now;
    const addition = await this.decide(stored, now);
    if (addition !== undefined) await this.writes.endFollowUp(stored, addition, fleet.term.fence);
  }

  /** Undefined while there is nothing to write. */
  private async decide(stored: StoredVerdict, now: number): Promise<Addition | undefined> {
    const { row } = stored;
    const watch = row.restartWatch!;
    const groups = now - row.releasedAt > waitMaxMs ? [] : await this.currentGroups(stored);
    const processes = this.fleet.sources.history.allIn(row.env);
    const all = groups.map((group) => this.withCrashLoop(generationsOf(row, group, processes)));
    await this.renewBaseline(row, all, now);
    this.pauseMs = Math.max(decisionMs, this.runs.size === 0 ? waitingMsPerProcess * processes.length : 0);
    this.requests = this.work.evidence(this.requests)!;
    const laterFailure = all.map((each) => this.failureOf(row, each, now)).find(Boolean);
    if (laterFailure !== undefined) return { laterFailure };
    const open = all.filter((each) => !this.hasPassed(each, now));
    if (open.length < watch.groups.length) {
      const remaining = open.map(({ group }) => group);
      return { restartWatch: { ...watch, groups: remaining }, warnings: this.requests.findings };
    }
    this.work.follow(this.changeOf(row, open));
    return undefined;
  }

  private withCrashLoop(generations: Generations): Generations {
    const { group, successors, wasCrashing } = generations;
    if (wasCrashing && successors.length > 0) this.crashLoops.add(keyOf(group));
    return { ...generations, wasCrashing: this.crashLoops.has(keyOf(group)) };
  }

  /** A newer release takes over: its own verdict finds the processes that still wait. */
  private async currentGroups({ row, createRevision }: StoredVerdict): Promise<readonly RestartGroup[]> {
    const { rows, instances } = this.fleet.sources;
    await rows.view('config', createRevision);
    const releases = await instances.inForce(row.env);
    const current = row.documents
      .filter((each) => String(releases.get(formatRef(each))?.current?.release) === each.release)
      .map(formatRef);
    return row
      .restartWatch!.groups.map((group) => ({
        ...group,
        namespaces: group.namespaces.filter((name) => current.includes(name)),
      }))
      .filter(({ namespaces }) => namespaces.length > 0);
  }

  /** Takes it at intervals, and when a group's first successor is up. A predecessor without work replaces no baseline. */
  private async renewBaseline({ env }: VerdictRow, all: readonly Generations[], now: number): Promise<void> {
    const waiting = all.filter(({ group }) => !this.runs.has(keyOf(group)));
    const begun = waiting.filter(({ successors }) => successors.some(isUp));
    const isDue = Math.abs(now - this.baselineAt) >= baselineMs;
    if (isDue) this.baselineAt = now;
    const sampled = (isDue ? waiting : begun).flatMap(({ group, predecessors }) =>
      countedIn(group, predecessors),
    );
    const taken = await this.fleet.sources.probes.pasts(env, acrossBuilds(sampled));
    const renewed = new Set(taken.filter((past) => workIn(past) > 0).map(buildOf));
    const isRenewed = (past: StoredPast): boolean => renewed.has(buildOf(past));
    const kept = (this.requests.pasts ?? []).filter((past) => !isRenewed(past));
    this.requests = { ...this.requests, pasts: [...kept, ...taken.filter(isRenewed)] };
    for (const { group } of begun) this.runs.set(keyOf(group), { upAt: now });
  }

  private failureOf(row: VerdictRow, generations: Generations, now: number): VerdictRow['laterFailure'] {
    const { app, namespaces } = generations.group;
    const servedRequests = this.pastsOf(generations.group).some(({ routes }) =>
      new Map(routes).has(allRoutes),
    );
    const ends = failedEnds(generations, servedRequests, now).map(evidenceOf);
    const findings = failedWork({ ...row, requests: this.requests }).filter((each) => each.app === app);
    if (ends.length + findings.length === 0) return undefined;
    const firstRun = { startedWith: row.restartWatch!.startedWith };
    return { at: Math.floor(now), evidence: boundedEvidence(ends, app, 1), findings, namespaces, firstRun };
  }

  /** The minute begins with the successors' work, because a load balancer may send them none at first. */
  private hasPassed({ group, successors }: Generations, now: number): boolean {
    const run = this.runs.get(keyOf(group));
    if (run === undefined) return false;
    const periods = countedIn(group, successors).flatMap((each) => this.work.periodsOf(each));
    const expectsWork = this.pastsOf(group).some((past) => workIn(past) > 0);
    if (!expectsWork || periods.some(({ canary }) => totalOf(servedIn(canary)) > 0)) run.workedAt ??= now;
    const neededMs = defaultVerdictBakeMs + (this.work.hasSuspicion ? extensionMs : 0);
    const hasLasted = successors.some((each) => isUp(each) && now - startOf(each) >= defaultVerdictBakeMs);
    const isSettled = hasLasted && !successors.some((each) => mayReturn(each, now));
    return (isSettled && now - (run.workedAt ?? now) >= neededMs) || now - run.upAt > groupMaxMs;
  }

  private changeOf({ env, releasedAt }: VerdictRow, all: readonly Generations[]): Change {
    const begun = all.filter(({ group }) => this.runs.has(keyOf(group)));
    const sampleOf = (generation: 'predecessors' | 'successors'): readonly Counted[] =>
      acrossBuilds(begun.flatMap((each) => countedIn(each.group, each[generation])));
    const canaries = sampleOf('successors').map((each) => ({ ...each, isNew: true }));
    const others = Map.groupBy(sampleOf('predecessors'), buildOf);
    const beginnings = [...this.runs.values()].map(({ upAt, workedAt = upAt }) => workedAt);
    return {
      env,
      sample: [...Map.groupBy(canaries, buildOf)].map(([build, own]) => ({
        app: own[0]!.app,
        canaries: own,
        others: others.get(build) ?? [],
      })),
      processes: new Set(canaries.map(processOf)),
      stored: this.requests,
      beganAt: releasedAt,
      stepBeganAt: Math.max(releasedAt, ...beginnings),
      isBaked: false,
    };
  }

  private pastsOf(group: RestartGroup): readonly StoredPast[] {
    return (this.requests.pasts ?? []).filter((past) => buildOf(past) === keyOf(group));
  }
}

/** The comparison pools processes by their build, so the script takes its place. */
function keyOf({ app, script }: RestartGroup): string {
  return buildOf({ app, build: script });
}

/** The oldest first, so that the sample stays the same while a deployment continues. */
function countedIn({ script }: RestartGroup, processes: readonly Process[]): readonly Counted[] {
  return processes
    .filter((each) => isUp(each) && each.last.row.capabilities?.includes(requestsCapability) === true)
    .sort((a, b) => startOf(a) - startOf(b))
    .map(({ last }) => ({ ...countedOf(last), build: script }));
}

function isUp({ state }: Process): boolean {
  return state === 'up';
}
