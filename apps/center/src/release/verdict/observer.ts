import { formatRef } from '@conclave/config-model';
import { type Instances } from '../../fleet/instance/instances.js';
import { type StoredDocument, type StoredVerdict, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type Term } from '../../platform/jobs/job.js';
import { append } from '../../platform/namespace/link-graph.js';
import { type CenterClock, type StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRows } from '../../platform/store/live-rows.js';
import { type FleetWatch, gapMaxMs } from '../rollout/fleet-watch.js';
import { Pasts } from '../rollout/requests/past.js';
import { type RequestProbes } from '../rollout/requests/request-probes.js';
import { RequestWatch } from '../rollout/requests/request-watch.js';
import { type Counted } from '../rollout/requests/sampling.js';
import { type SignsOfLife } from '../rollout/signs-of-life.js';
import { isOverdue } from './bake.js';
import { findingsOf } from './findings.js';
import { type Moment } from './process-log.js';
import { type Finding, processResult, type ProcessResult } from './process-result.js';
import { sampleOf, withWork } from './release-work.js';
import { ReportReplay } from './report-replay.js';
import { withSoundness } from './soundness.js';
import { type VerdictWrites } from './verdict-writes.js';

const catchUpMs = 50;
/** A decision reads every process. In a large fleet, reports change all the time, so decisions would never pause. */
const processesPerMs = 5;

export interface ObservingContext {
  readonly client: StoreClient;
  readonly fleet: FleetWatch;
  readonly rows: LiveRows;
  readonly instances: Instances;
  readonly writes: VerdictWrites;
  readonly signs: SignsOfLife;
  readonly probes: RequestProbes;
  readonly clock: CenterClock;
  readonly term: Term;
}

/** The readers of a release at one moment. */
export interface Seen {
  /** In the order of the documents; undefined for one that another release has replaced. */
  readonly findings: readonly (readonly Finding[] | undefined)[];
  readonly results: readonly ProcessResult[];
  readonly sample: readonly Counted[];
  /** False when the reports at the release are compacted, so that `Finding.before` says nothing. */
  readonly hasBaseline: boolean;
}

/** Follows the processes and the work of one release's readers, and counts the time in which it can. */
export class Observer {
  readonly work: RequestWatch;
  readonly signal: AbortSignal;
  private readonly closing = new AbortController();
  private replay: ReportReplay | undefined;
  /** The time of the previous decision, unless observation has been interrupted since. */
  private observedAt: number | undefined;
  /** In observed time. */
  private nextDecisionAtMs = 0;

  /** @param row is ahead of the stored one by up to a checkpoint. */
  constructor(
    private readonly context: ObservingContext,
    public row: VerdictRow,
  ) {
    this.work = new RequestWatch(context.probes, context.clock);
    this.signal = AbortSignal.any([context.term.signal, this.closing.signal]);
  }

  get hasBegun(): boolean {
    return this.replay !== undefined;
  }

  close(): void {
    this.closing.abort();
  }

  /** @returns (resolves) 0 if a decision is due, or else the time until it is, if that is known. */
  async tick(stored: StoredVerdict): Promise<number | undefined> {
    const replay = await this.replayOf(stored);
    if (!replay.hasCaughtUp) return catchUpMs;
    if (!this.countTime()) return undefined;
    const pauseMs = this.nextDecisionAtMs - this.row.observedMs;
    if (pauseMs > 0) return pauseMs;
    this.nextDecisionAtMs = this.row.observedMs + Math.floor(replay.log.size / processesPerMs);
    return 0;
  }

  /** Call it when a decision is due. @param revision that of the write which has released the documents. */
  async look(documents: readonly StoredDocument[], revision: bigint): Promise<Seen> {
    const { rows, instances } = this.context;
    const { log, start } = this.replay!;
    await rows.view('config', revision);
    const inForce = await instances.inForce(this.row.env);
    // Copies, because the log changes while the readers are looked up.
    const processes = new Map(log.all.map((process) => [process.active.row, { ...process }]));
    const reports = Array.from(processes.values(), ({ active }) => active);
    const pasts = new Pasts(this.row.requests?.pasts);
    const moment = { ...this.row, inForce, isOverdue: this.row.state === 'pending' && isOverdue(this.row) };
    const appsOf = async (document: StoredDocument): Promise<(readonly ProcessResult[])[] | undefined> => {
      if (String(inForce.get(formatRef(document))?.current?.release) !== document.release) return undefined;
      const byApp = new Map<string, ProcessResult[]>();
      for (const { row } of await instances.readers(this.row.env, [document], reports)) {
        const result = processResult(processes.get(row)!, formatRef(document), moment);
        if (result !== undefined) append(byApp, result.app, result);
      }
      return [...byApp.values()].map((results) => withSoundness(results, this.row, document, pasts));
    };
    const found = await Promise.all(documents.map(appsOf));
    this.row = { ...this.row, requests: this.work.evidence(this.row.requests) };
    const results = found.flatMap((apps) => apps?.flat() ?? []);
    const sample = sampleOf(this.row, results);
    const findings = found.map((apps) => apps && withWork(findingsOf(apps), this.row, sample, this.work));
    return { findings, results, sample, hasBaseline: start === 'release' };
  }

  /** @returns false while the reports may be out of date. That time does not count. */
  private countTime(): boolean {
    const { clock, fleet } = this.context;
    const now = Math.floor(clock.wall());
    const gapMs = now - (this.observedAt ?? now);
    const isLive = fleet.isLive && gapMs >= 0 && gapMs <= gapMaxMs;
    this.observedAt = isLive ? now : undefined;
    if (isLive) this.row = { ...this.row, observedMs: this.row.observedMs + gapMs };
    return isLive;
  }

  /** @throws the error that has ended the watch (rejects). The next call then begins another replay. */
  private async replayOf(stored: StoredVerdict): Promise<ReportReplay> {
    const { client, clock } = this.context;
    const failure = this.replay?.failure;
    if (failure !== undefined) {
      this.replay = undefined;
      throw failure.error;
    }
    if (this.replay !== undefined) return this.replay;
    const now = (): Moment => {
      const { observedMs, releasedAt } = this.row;
      return { observedMs, sinceReleaseMs: Math.max(observedMs, clock.wall() - releasedAt) };
    };
    this.replay = await ReportReplay.open(client, stored, now, this.signal);
    // On etcd, nothing else shows a restore.
    if (this.replay.start === 'present') this.row = { ...this.row, isHistoryLost: true };
    return this.replay;
  }
}
