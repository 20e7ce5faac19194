import { type NotCheckedReason, type PreflightGroup } from '@conclave/center-api';
import { byteLength, encodeCandidate } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Instances } from '../../fleet/instance/instances.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { append } from '../../platform/namespace/link-graph.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Readership } from '../../platform/store/readership.js';
import { Candidate, type Proposal } from '../publishing/candidate.js';
import { candidatesFor, pinReleases } from './app-candidates.js';
import { CandidateChecks, type GroupResponses, reportEndMs } from './candidate-checks.js';
import { type CheckRequest } from './check-exchange.js';
import { type AttemptOptions } from './group-attempt.js';
import { type InstanceGroup, instanceGroups } from './instance-groups.js';
import { groupResult, isSilent } from './preflight-result.js';
import { type QuoteMarker, quoteMarker } from './quoted-namespaces.js';
import { ResourceChecks } from './resource-checks.js';

/** Each app gets its own copy of the documents, so a widely shared namespace needs limits. */
const appsPerWave = 100;
/** No wave begins later, so that the response precedes the 45 s after which clients cancel a request. */
const lastWaveMs = 25_000;
const otherBytesMax = 32 * 1024 * 1024;
const shortWaitMs = 2_000;
const longWaitMs = 5_000;

/** `blocking`: rejections block. `enforced`: silence does too. `urgent`: an undo or emergency restore, which must not wait. */
export type CheckMode = 'blocking' | 'enforced' | 'urgent';

interface AppCheck {
  readonly app: string;
  readonly reports: readonly Report[];
  readonly groups: readonly InstanceGroup[];
  readonly mode: CheckMode;
  readonly options: AttemptOptions;
  /** Shared by all other apps. Undefined for an app of the proposal. */
  readonly budget: { bytes: number } | undefined;
}

interface Responses {
  readonly request: CheckRequest;
  readonly byGroup: GroupResponses;
}

/** Asks each group of instances to validate a candidate. */
@Injectable()
export class GroupChecks {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly readership: Readership,
    private readonly instances: Instances,
    private readonly checks: CandidateChecks,
    private readonly resources: ResourceChecks,
    private readonly clock: CenterClock,
    private readonly publics: PublicNamespaces,
  ) {}

  /** The groups of the proposal's own apps come first. */
  async run(
    candidate: Candidate,
    readers: readonly Report[],
    mode: CheckMode,
  ): Promise<readonly PreflightGroup[]> {
    const { documents, preflight } = candidate.proposal;
    const byApp = new Map<string, Report[]>();
    for (const report of readers) append(byApp, report.id.app, report);
    const own = new Set(documents.map(({ id }) => id.app));
    const budget = { bytes: otherBytesMax };
    // Acknowledged apps come last, so that a repeated request skips those, and no others.
    const rankOf = (app: string): number =>
      own.has(app) ? 0 : preflight?.acknowledge?.includes(app) === true ? 2 : 1;
    const waiting = [...byApp].sort(([a], [b]) => rankOf(a) - rankOf(b));
    const lastWaveAt = this.clock.wall() + lastWaveMs;
    const results: PreflightGroup[] = [];
    for (let size = own.size + appsPerWave; waiting.length > 0; size = appsPerWave) {
      const wave = waiting.splice(0, size).map(([app, reports]) =>
        this.checkApp(candidate, {
          app,
          reports,
          groups: instanceGroups(reports),
          mode,
          options: optionsOf(candidate.proposal, mode, lastWaveAt - this.clock.wall()),
          budget: own.has(app) ? undefined : budget,
        }),
      );
      results.push(...(await Promise.all(wave)).flat());
      if (mode === 'urgent' || this.clock.wall() > lastWaveAt) budget.bytes = -1;
    }
    return results;
  }

  private async checkApp(candidate: Candidate, check: AppCheck): Promise<readonly PreflightGroup[]> {
    const { proposal } = candidate;
    const { app, reports, groups, mode } = check;
    const responses = await this.ask(candidate, check);
    const markQuotes = quoteMarker(proposal, reports, await this.publics.read());
    const checked = groups.map((group) => this.resultOf(proposal, group, responses, markQuotes));
    const running = checked.some(isSilent) ? await this.running(proposal.env, app) : new Set();
    return checked.flatMap((result, at) => {
      // A deployment may have stopped the last instance of a build during the check.
      if (isSilent(result) && !groups[at]!.members.some((name) => running.has(name))) return [];
      const isRequired = mode === 'enforced' && (isSilent(result) || result.reason === 'limit');
      return isRequired ? { ...result, isRequired } : result;
    });
  }

  private resultOf(
    proposal: Proposal,
    group: InstanceGroup,
    responses: Responses | NotCheckedReason,
    markQuotes: QuoteMarker,
  ): PreflightGroup {
    if (typeof responses === 'string') return groupResult(proposal, group, responses, markQuotes);
    const response = responses.byGroup.get(group);
    const result = groupResult(proposal, group, response ?? 'failed', markQuotes);
    if (response?.kind === 'verdict' && response.verdict.resources !== undefined) {
      const { target } = response;
      this.resources.offer(result, {
        ...responses.request,
        group,
        target,
        resources: response.verdict.resources,
        markQuotes,
      });
    }
    return result;
  }

  private async ask(
    candidate: Candidate,
    { app, reports, groups, mode, options, budget }: AppCheck,
  ): Promise<Responses | NotCheckedReason> {
    const { env } = candidate.proposal;
    const capable = groups.filter(({ targets }) => targets.length > 0);
    if (capable.length === 0) return 'unsupported';
    // Under enforcement, `limit` blocks and `not-shared` does not, so the reason must be exact.
    if (budget !== undefined && budget.bytes < 0 && mode !== 'enforced') return 'limit';
    const graph = await this.readership.graph(env);
    const candidates = (
      await candidatesFor(this.client, candidate, graph, {
        app,
        reports,
        gray: groups.flatMap(({ gray }) => gray),
      })
    )?.map(encodeCandidate);
    if (candidates === undefined) return 'not-shared';
    if (budget !== undefined && (budget.bytes -= byteLength(candidates.join(''))) < 0) return 'limit';
    const revisions = pinReleases(candidate, reports, await this.rows.view('config'));
    const request = { env, app, candidates, revisions };
    return { request, byGroup: await this.checks.run(request, capable, options) };
  }

  private async running(env: string, app: string): Promise<ReadonlySet<string>> {
    const reports = await this.instances.reports(env);
    return new Set(reports.flatMap(({ id }) => (id.app === app ? id.instance : [])));
  }
}

/** @param spareMs the time until the last wave must begin. */
function optionsOf({ preflight }: Proposal, mode: CheckMode, spareMs: number): AttemptOptions {
  const isDryRun = preflight?.isDryRun === true;
  const isUrgent = mode === 'urgent';
  return {
    waitMs: isUrgent ? shortWaitMs : longWaitMs,
    endingWaitMs: isUrgent ? 0 : Math.min(reportEndMs, spareMs),
    isDryRun,
    isRepeated: isDryRun && preflight.again === true,
  };
}
