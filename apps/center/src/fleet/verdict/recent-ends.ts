import { type StateView } from '@conclave/client';
import { stopCapability } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow, ofKind } from '../../platform/store/live-rows.js';
import { appPath } from '../instance/fleet-rows.js';
import { type Report } from '../instance/taken-releases.js';

/** Longer than Kubernetes waits before it restarts a container. */
const rememberedMs = 6 * 60_000;
const deathsPerApp = 50;
const tasksPerBuild = 20;

export interface End extends Report {
  /** When this center saw it. A killed process has died up to a lease's TTL earlier. */
  readonly at: number;
}

/** Identifies one run of an instance, also when its report moves to an alias. */
export function identityOf({ id, row }: Report): string {
  return JSON.stringify([id.app, row.sharedId?.instanceId ?? id.instance, row.startedAt]);
}

/**
 * The deaths and finished tasks that this center has seen lately. Between two crashes or two runs, the report of a crash
 * loop or a task looks sound or is absent.
 */
@Injectable()
export class RecentEnds {
  private readonly reports = new Map<string, Report>();
  private readonly byApp = new Map<string, readonly End[]>();
  /** By app and build, the longest idle first. */
  private readonly finished = new Map<string, readonly End[]>();

  constructor(private readonly clock: CenterClock) {}

  deathsIn(env: string): readonly End[] {
    this.forgetOld();
    return [...this.byApp.values()].flat().filter(({ id }) => id.env === env);
  }

  /** Those of each build are oldest first. */
  tasksIn(env: string): readonly End[] {
    const oldest = this.clock.wall() - rememberedMs;
    return [...this.finished.values()].flat().filter(({ id, at }) => id.env === env && at > oldest);
  }

  /** @param isFirst true when earlier views may have been missed, and with them the announcements of stops. */
  take({ entries, changed }: StateView<LiveRow>, isFirst: boolean): void {
    if (isFirst) this.reports.clear();
    for (const key of isFirst ? entries.keys() : changed) {
      const before = this.reports.get(key);
      const value = entries.get(key)?.value;
      const [live] = ofKind(value === undefined ? [] : [value], 'instance');
      const report = live && { id: live.key.id, row: live.row };
      if (before !== undefined && before.row.startedAt !== report?.row.startedAt && isUnannounced(before))
        this.note(before, true);
      if (report === undefined) this.reports.delete(key);
      else {
        this.reports.set(key, report);
        this.note(report, report.row.crashed === true);
        if (report.row.finished === true || report.row.crashed === true) this.noteTask(report);
      }
    }
  }

  /** A report that returns, as after an outage of the store, was no death. */
  private note(report: Report, hasDied: boolean): void {
    if (hasDied) this.forgetOld();
    else if (this.byApp.size === 0) return;
    const app = appPath(report.id);
    const others = (this.byApp.get(app) ?? []).filter(
      (death) => death.row.startedAt !== report.row.startedAt || identityOf(death) !== identityOf(report),
    );
    this.keep(app, hasDied ? [...others, { ...report, at: this.clock.wall() }] : others);
  }

  /** A task can close its client and then exit with an error. */
  private noteTask(report: Report): void {
    const [key, at] = [JSON.stringify([appPath(report.id), report.row.build]), this.clock.wall()];
    const others = (this.finished.get(key) ?? []).filter((end) => identityOf(end) !== identityOf(report));
    const ends = report.row.crashed === true ? others : [...others, { ...report, at }];
    this.finished.delete(key);
    if (ends.length > 0) this.finished.set(key, ends.slice(-tasksPerBuild));
    for (const [oldest, each] of this.finished) {
      if (at - each.at(-1)!.at < rememberedMs) break;
      this.finished.delete(oldest);
    }
  }

  private forgetOld(): void {
    const oldest = this.clock.wall() - rememberedMs;
    for (const [app, deaths] of this.byApp)
      this.keep(
        app,
        deaths.filter(({ at }) => at > oldest),
      );
  }

  private keep(app: string, deaths: readonly End[]): void {
    if (deaths.length === 0) this.byApp.delete(app);
    else this.byApp.set(app, deaths.slice(-deathsPerApp));
  }
}

/** A client that shares its ID moves between two keys, so the end of one row says nothing. */
function isUnannounced({ row }: Report): boolean {
  return (
    row.capabilities?.includes(stopCapability) === true && row.stopping !== true && row.sharedId === undefined
  );
}
