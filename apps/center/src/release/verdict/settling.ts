import { isFailing, loadingCapability, probeCapability } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { append } from '../../platform/namespace/link-graph.js';
import { type Probed, type SignsOfLife } from '../rollout/signs-of-life.js';

/** A wrong value often crashes a process just after its handler has returned, at the first message or request. */
const settleMs = 3_000;
/** One app's survival says nothing about another's, so each is probed. */
const probedPerApp = 3;
const probedAppsMax = 25;

/**
 * Holds a success back until some instances have outlived it. The report of a dead process stays for up to 15 s, so
 * they must respond to a probe.
 */
export class Settling {
  private since: number | undefined;
  private probe: { readonly result: Promise<boolean>; isSettled: boolean } | undefined;

  constructor(
    private readonly signs: SignsOfLife,
    private readonly signal: AbortSignal,
  ) {}

  reset(): void {
    this.since = this.probe = undefined;
  }

  /** Call it before you read the reports, which are part of the proof. @throws the error of a failed probe (rejects). */
  async isConfirmed(): Promise<boolean> {
    const { probe } = this;
    if (probe?.isSettled !== true) return false;
    this.probe = undefined;
    const isConfirmed = await probe.result;
    if (isConfirmed) this.probe = probe;
    return isConfirmed;
  }

  /**
   * The deadline shortens the wait for the probe, but does not replace the probe.
   *
   * @param passed the running instances that have passed, the most telling first.
   */
  hold({ env, observedMs, deadline }: VerdictRow, passed: readonly Report[]): void {
    this.since ??= observedMs;
    if (this.probe !== undefined || observedMs < Math.min(this.since + settleMs, deadline.endsAtMs)) return;
    const byApp = new Map<string, Report[]>();
    for (const report of passed)
      if (report.row.capabilities?.includes(probeCapability) === true && !isFailing(report.row.health))
        append(byApp, report.id.app, report);
    const probed = [...byApp.values()]
      .slice(0, probedAppsMax)
      .flatMap((reports) => reports.slice(0, probedPerApp))
      .map(({ id, row }): Probed => ({
        ...id,
        sharedId: row.sharedId?.instanceId,
        startedAt: row.startedAt,
        takesProbes: true,
        isLoading: row.capabilities?.includes(loadingCapability) === true,
      }));
    const probe = (this.probe = {
      result: this.signs.confirm(env, probed, this.signal),
      isSettled: false as boolean,
    });
    void Promise.allSettled([probe.result]).then(() => (probe.isSettled = true));
  }
}
