import { type StateView } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { reportedDocuments } from '../../fleet/instance/reported-releases.js';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type LiveRow, ofKind } from '../../platform/store/live-rows.js';
import { buildOf, processOf } from './cohort.js';
import { stopMemoryMs } from './fleet-watch.js';
import { type Readers } from './readers.js';
import { type RolloutRow } from './rollout-row.js';
import { type Exit, type Tasks } from './tasks.js';

const taskMaxMs = 5 * 60_000;
const runsPerBuild = 20;
const runMemoryMs = 60 * 60_000;

interface Run {
  readonly process: string;
  readonly lifetimeMs: number;
  readonly endedAt: number;
}

/** The processes that have stopped cleanly. Those that have finished without a rollout's change show which builds run tasks. */
@Injectable()
export class FinishedProcesses {
  private readonly recent = new Map<string, Run & { readonly report: Report }>();
  /** By environment and build. */
  private readonly runs = new Map<string, readonly Run[]>();
  private expiredAt = 0;

  update({ changed, entries }: StateView<LiveRow>, now: number): void {
    const rows = [...changed].flatMap((key) => entries.get(key)?.value ?? []);
    for (const { key, row } of ofKind(rows, 'instance')) this.take({ id: key.id, row }, now);
    if (Math.abs(now - this.expiredAt) > stopMemoryMs) this.expire(now);
  }

  private take(report: Report, now: number): void {
    const { id, row } = report;
    const process = processOf({ ...id, startedAt: row.startedAt });
    if (row.stopping !== true || row.crashed === true) {
      if (this.recent.delete(process)) this.discardRun(process, report);
      return;
    }
    if (this.recent.has(process)) return;
    const run = { process, lifetimeMs: Math.round(now - (row.startedAt ?? 0)), endedAt: now };
    this.recent.set(process, { ...run, report });
    const isGray = reportedDocuments(row).some(({ running }) => running.gray !== undefined);
    if (row.finished !== true || isGray || run.lifetimeMs > taskMaxMs) return;
    const key = keyOf(report);
    this.runs.set(key, [...(this.runs.get(key) ?? []), run].slice(-runsPerBuild));
  }

  private expire(now: number): void {
    this.expiredAt = now;
    for (const [process, { endedAt }] of this.recent)
      if (now - endedAt > stopMemoryMs) this.recent.delete(process);
    for (const [key, runs] of this.runs)
      if (now - (runs.at(-1)?.endedAt ?? 0) > runMemoryMs) this.runs.delete(key);
  }

  /** Also discards the runs of the cohort, because the change can end a canary before it is reported. */
  tasksOf({ env, progress }: RolloutRow, readers: Readers): Tasks {
    const exits = new Map<string, Exit>();
    for (const process of progress.cohort.map(processOf)) {
      const { report, lifetimeMs = 0 } = this.recent.get(process) ?? {};
      if (report === undefined) continue;
      this.discardRun(process, report);
      const build = buildOf({ app: report.id.app, build: report.row.build });
      exits.set(process, {
        build,
        lifetimeMs,
        isFinished: report.row.finished === true,
        last: readers.ofCanary(report),
      });
    }
    return { exits, lifetimesOf: (build) => this.runs.get(env + build)?.map((run) => run.lifetimeMs) ?? [] };
  }

  private discardRun(process: string, report: Report): void {
    const key = keyOf(report);
    this.runs.set(key, this.runs.get(key)?.filter((run) => run.process !== process) ?? []);
  }
}

function keyOf({ id, row }: Report): string {
  return id.env + buildOf({ app: id.app, build: row.build });
}
