import {
  type CanaryJob,
  formatRef,
  type InstanceHealth,
  matches,
  preloadCapability,
  requestsCapability,
  restartCapability,
  rolloutRulePrefix,
  shardsCapability,
} from '@conclave/config-model';
import { type ReaderReport } from '../../fleet/instance/instances.js';
import { messageSources } from '../../fleet/instance/report-messages.js';
import {
  compareRelease,
  judgeAsReported,
  type ReportedDocument,
  reportedDocuments,
} from '../../fleet/instance/reported-releases.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type Process } from '../../fleet/processes/lifecycle.js';
import { type Counted, countedOf } from '../evidence/sampling.js';
import { type RolloutDocument, type RolloutRow } from './rollout-row.js';

const failuresOfContent = ['handler', 'resource', 'job'] as const;

/** An instance that reads one of a rollout's namespaces, as its last report describes it. */
export interface Reader extends Counted {
  /** True when it has no client besides the preload's, like the primary of a cluster. */
  readonly isPreload?: boolean;
  readonly isOwnApp: boolean;
  readonly countsRequests?: boolean;
  /** True when it is known to have had work lately. Reports do not show that, so only a rollout's start finds it out. */
  readonly hasRecentWork?: boolean;
  /** False under an alias, because an instance looks up only its id. */
  readonly readsShards: boolean;
  /** True when it restarts its application for a release. */
  readonly canRestart: boolean;
  /** True when it has the content, but keeps startup values instead of some of it. */
  readonly awaitsRestart: boolean;
  /** True while it starts, or its handlers or health checks have not finished with the content. */
  readonly isInProgress?: boolean;
  /** True when it leads an election. */
  readonly isLeader?: boolean;
  readonly jobs?: readonly CanaryJob[] | undefined;
  /** What has failed with the content. */
  readonly failure?: (typeof failuresOfContent)[number] | undefined;
  /** The number of the rollout's namespaces that it reads. */
  readonly coverage: number;
  /** True when it is alive and matches the plan's labels. */
  readonly isTargeted: boolean;
  /** `blocked`: a trial, a pinned file or the rejection of another release keeps it from running the content. */
  readonly content: 'applied' | 'pending' | 'rejected' | 'blocked';
  readonly error?: string | undefined;
  /** The namespaces whose values `error` can quote. */
  readonly errorSources?: readonly string[] | undefined;
  /** The namespaces that it requested, and whose releases change the values that the rollout tests. */
  readonly requested: readonly string[];
  /** Undefined without a health check. */
  readonly health: InstanceHealth | undefined;
  readonly isStarting?: boolean;
  readonly isStopping: boolean;
}

type Subject = Pick<RolloutRow, 'id' | 'plan' | 'overrides'> & {
  readonly documents: readonly Pick<RolloutDocument, 'app' | 'namespace' | 'release' | 'sha256'>[];
};

const mostUrgentFirst: readonly Reader['content'][] = ['rejected', 'blocked', 'pending', 'applied'];

/** Interprets instance reports for one rollout. A report is interpreted once, so a pass over a fleet is cheap. */
export class Readers {
  private readonly documents: ReadonlyMap<string, Subject['documents'][number]>;
  private readonly known = new WeakMap<
    Report['row'],
    { readonly shared: string; readonly reader: Reader | undefined }
  >();

  constructor(private readonly subject: Subject) {
    this.documents = new Map(subject.documents.map((document) => [formatRef(document), document]));
  }

  of(reports: readonly ReaderReport[]): readonly Reader[] {
    return reports.flatMap((report) => {
      const shared = report.shared.join();
      if (this.known.get(report.row)?.shared !== shared)
        this.known.set(report.row, { shared, reader: this.read(report) });
      return this.known.get(report.row)?.reader ?? [];
    });
  }

  /** Interprets the last report of a selected instance, whose access is already checked. */
  ofCanary(report: Report): Reader | undefined {
    return this.read({ ...report, shared: [...this.documents.keys()] });
  }

  /** Interprets the last reports of crashed processes as if they were running. Other apps' access is not checked, so they are left out. */
  ofCrashed(processes: readonly Process[]): readonly Reader[] {
    return processes
      .flatMap(({ last: { id, row } }) => this.ofCanary({ id, row: { ...row, crashed: undefined } }) ?? [])
      .filter(({ isOwnApp }) => isOwnApp);
  }

  /**
   * Undefined for an instance that cannot be a canary: it is unsupported, or its app may not read the content or is known
   * to reject it.
   */
  private read({ id, row, shared }: ReaderReport): Reader | undefined {
    const { app, instance } = id;
    const { plan, documents, overrides } = this.subject;
    const isOwnApp = documents.some((document) => document.app === app);
    if (!isOwnApp && overrides?.preflight?.acknowledge?.includes(app) === true) return undefined;
    const uses = reportedDocuments(row)
      .filter(({ name }) => shared.includes(name))
      .map((document) => ({
        ...document,
        judged: judgeAsReported(row, document),
        content: this.contentOf(row, document),
      }));
    const content = mostUrgentFirst.find((state) => uses.some((use) => use.content === state));
    if (content === undefined) return undefined;
    const { labels } = plan;
    const rejected = uses.find((use) => use.content === 'rejected');
    return {
      ...countedOf({ id, row }),
      isPreload: row.capabilities?.includes(preloadCapability) === true,
      isOwnApp,
      countsRequests: row.capabilities?.includes(requestsCapability) === true,
      readsShards:
        row.capabilities?.includes(shardsCapability) === true &&
        (row.sharedId?.instanceId ?? instance) === instance,
      canRestart: row.capabilities?.includes(restartCapability) === true,
      awaitsRestart: uses.some((use) => use.content === 'applied' && use.applied.isGrayWithheld === true),
      isInProgress: row.starting === true || uses.some(({ judged }) => judged.state === 'pending'),
      failure: failuresOfContent.find((cause) =>
        uses.some(({ judged }) => judged.state === 'failed' && judged.cause === cause),
      ),
      checks: uses.find((use) => use.content === 'applied' && use.running.outcome?.checks)?.running.outcome
        ?.checks,
      isLeader: row.coordination?.isLeader === true,
      jobs: content === 'applied' ? row.jobs : undefined,
      coverage: new Set(uses.map(({ name }) => name)).size,
      isTargeted:
        row.crashed !== true &&
        matches('', { labels }, { instanceId: instance, labels: row.labels, address: row.address }),
      content,
      error: rejected?.applied.error,
      errorSources: rejected && messageSources(row, rejected.asked),
      // Another team's unrelated releases must not delay the rollout.
      requested: isOwnApp ? [...row.namespaces.keys()] : uses.map(({ asked }) => asked),
      health: row.health,
      isStarting: row.starting === true,
      isStopping: row.stopping === true,
    };
  }

  private contentOf(row: Report['row'], reported: ReportedDocument): Reader['content'] {
    const { gray } = reported.running;
    const { state, source, causes = [reported.asked] } = reported.applied;
    const rule = rolloutRulePrefix + this.subject.id;
    if (
      source === 'pinned' ||
      (gray !== rule && gray?.startsWith('trial:') === true && !gray.startsWith(rolloutRulePrefix))
    )
      return 'blocked';
    const { release, sha256 } = this.documents.get(reported.name)!;
    const compared = compareRelease(row, reported, { release: BigInt(release), sha256 }).state;
    // An aborted rollout can have the same number and hash.
    const isOurs = (compared === 'applied' || compared === 'rejected') && (gray ?? rule) === rule;
    if (state !== 'rejected') return isOurs ? 'applied' : 'pending';
    if (!causes.some((cause) => this.documents.has(cause))) return 'blocked';
    return isOurs ? 'rejected' : 'pending';
  }
}
