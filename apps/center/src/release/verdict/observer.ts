import { formatRef } from '@conclave/config-model';
import { type Moment } from '../../fleet/processes/process-log.js';
import { ReportReplay } from '../../fleet/processes/report-replay.js';
import { type StoredDocument, type StoredVerdict, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type DriverView, gapMaxMs } from '../evidence/driver-view.js';
import { Pasts } from '../evidence/past.js';
import { RequestWatch } from '../evidence/request-watch.js';
import { type Counted } from '../evidence/sampling.js';
import { isOverdue } from './bake.js';
import { type Observation } from './decision.js';
import { withEarlierStates } from './earlier-state.js';
import { findingsOf } from './findings.js';
import { isUnsupported, type ProcessResult, processResult } from './process-result.js';
import { sampleOf, withWork } from './release-work.js';

const catchUpMs = 50;
/** A decision reads every process. In a large fleet, reports change all the time, so decisions would never pause. */
const processesPerMs = 5;
const regularDecisionMs = 1_000;

/**
 * The first of these times, if it comes before the next regular decision. A write then happens exactly when it is due,
 * and does not depend on when other releases cause decisions.
 */
export function nextDecisionMs(...times: readonly number[]): number | undefined {
  const ms = Math.min(...times.filter((each) => each > 0));
  return ms <= regularDecisionMs ? ms : undefined;
}

/** The readers of a release at one moment. */
export interface Seen extends Pick<Observation, 'findings' | 'hasBaseline'> {
  readonly results: readonly ProcessResult[];
  readonly sample: readonly Counted[];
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
    private readonly fleet: DriverView,
    public row: VerdictRow,
  ) {
    const { sources, term } = fleet;
    this.work = new RequestWatch(sources.probes, sources.clock);
    this.signal = AbortSignal.any([term.signal, this.closing.signal]);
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
    this.nextDecisionAtMs = this.row.observedMs + Math.floor(replay.processes.length / processesPerMs);
    return 0;
  }

  /** Call it when a decision is due. @param revision that of the write which has released the documents. */
  async look(documents: readonly StoredDocument[], revision: bigint): Promise<Seen> {
    const { rows, instances } = this.fleet.sources;
    const replay = this.replay!;
    await rows.view('config', revision);
    const inForce = await instances.inForce(this.row.env);
    const processes = new Map(replay.processes.map((process) => [process.active.row, process]));
    const reports = Array.from(processes.values(), ({ active }) => active);
    const pasts = new Pasts(this.row.requests?.pasts);
    const moment = { ...this.row, inForce, isOverdue: this.row.state === 'pending' && isOverdue(this.row) };
    const unsupported = new Map<string, number | undefined>();
    const appsOf = async (document: StoredDocument): Promise<(readonly ProcessResult[])[] | undefined> => {
      const name = formatRef(document);
      if (String(inForce.get(name)?.current?.release) !== document.release) return undefined;
      const readers = await instances.readers(this.row.env, [document], reports);
      const all = readers.flatMap(({ row }) => processResult(processes.get(row)!, name, moment) ?? []);
      unsupported.set(
        name,
        readers.filter(({ row }) => isUnsupported(processes.get(row)!, name, inForce)).length || undefined,
      );
      const subject = { row: this.row, document, pasts };
      return [...Map.groupBy(all, ({ app }) => app).values()].map((each) => withEarlierStates(each, subject));
    };
    const found = await Promise.all(documents.map(appsOf));
    this.row = {
      ...this.row,
      documents: this.row.documents.map((each) =>
        unsupported.has(formatRef(each)) ? { ...each, unsupported: unsupported.get(formatRef(each)) } : each,
      ),
      requests: this.work.evidence(this.row.requests),
    };
    const results = found.flatMap((apps) => apps?.flat() ?? []);
    const sample = sampleOf(this.row, results);
    const findings = found.map(
      (apps) => apps && withWork(findingsOf(apps), this.row, { results, sample }, this.work),
    );
    return { findings, results, sample, hasBaseline: replay.start === 'release' };
  }

  /** @returns false while the reports may be out of date. That time does not count. */
  private countTime(): boolean {
    const now = Math.floor(this.fleet.sources.clock.wall());
    const gapMs = now - (this.observedAt ?? now);
    const isLive = this.fleet.isLive && gapMs >= 0 && gapMs <= gapMaxMs;
    this.observedAt = isLive ? now : undefined;
    if (isLive) this.row = { ...this.row, observedMs: this.row.observedMs + gapMs };
    return isLive;
  }

  /** @throws the error that has ended the watch (rejects). The next call then begins another replay. */
  private async replayOf(stored: StoredVerdict): Promise<ReportReplay> {
    const { client, clock } = this.fleet.sources;
    const failure = this.replay?.failure;
    if (failure !== undefined) {
      this.replay = undefined;
      throw failure.error;
    }
    if (this.replay !== undefined) return this.replay;
    const now = (): Moment => {
      const { observedMs, releasedAt } = this.row;
      return { at: observedMs, wall: Math.max(releasedAt + observedMs, clock.wall()) };
    };
    this.replay = await ReportReplay.open(client, stored, now, this.signal);
    // On etcd, nothing else shows a restore.
    if (this.replay.start === 'present') this.row = { ...this.row, isHistoryLost: true };
    return this.replay;
  }
}
