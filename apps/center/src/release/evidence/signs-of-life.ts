import { instanceKey, loadingMaxMs } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { firstValueFrom, fromEvent, merge, type Observable } from 'rxjs';
import { type Identity } from '../../fleet/processes/identity.js';
import { timeouts } from '../../fleet/processes/timeouts.js';
import { CheckExchange } from '../../pipeline/preflight/check-exchange.js';
import { type CheckTarget } from '../../pipeline/preflight/open-check.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { instanceRoot } from '../../platform/store/live-rows.js';

export interface Probed extends Identity {
  /** The id that it shares with another client. A gray rule with that id selects it too. */
  readonly sharedId?: string | undefined;
  readonly takesProbes: boolean;
  /** True while a thread renews its lease, even if the application is frozen. */
  readonly isLoading: boolean;
}

/** A health check in progress and a new one can take 5 s each. */
const probeMs = 11_000;

/** Finds out whether instances are alive: before their selection as canaries, and after the end of a bake. */
@Injectable()
export class SignsOfLife {
  constructor(
    private readonly client: StoreClient,
    private readonly exchange: CheckExchange,
    private readonly clock: CenterClock,
  ) {}

  /**
   * Resolves to true when every canary has responded to a probe, or when the report of a crashed one would have expired
   * by now. So the caller must check the reports afterwards. A new leader extends all leases, which makes it false.
   */
  async confirm(env: string, canaries: readonly Probed[], signal: AbortSignal): Promise<boolean> {
    const term = await this.raftTerm();
    const until = this.clock.wall() + timeouts.latestExpiryMs;
    if (canaries.every(({ takesProbes }) => takesProbes) && (await this.probe(env, canaries)) === 'alive')
      return true;
    if (signal.aborted) return false;
    await firstValueFrom(merge(this.at(until), fromEvent(signal, 'abort')));
    const loading = canaries.filter(({ isLoading }) => isLoading);
    if (loading.length > 0 && !(await this.confirmLoading(env, loading, signal))) return false;
    return !signal.aborted && (await this.raftTerm()) === term;
  }

  /** Waits until the reports of those that have crashed have expired. A failure of the store does not delay the caller. */
  async outwaitCrashed(env: string, candidates: readonly Probed[]): Promise<void> {
    const until = this.clock.wall() + timeouts.latestExpiryMs;
    if ((await this.probe(env, candidates)) === 'silent') await firstValueFrom(this.at(until));
  }

  /**
   * The report of a loading process outlasts a freeze, so this waits until each has responded or its renewals must have
   * ended. Resolves to false when a report has gone, which the caller may not have seen yet.
   */
  private async confirmLoading(
    env: string,
    loading: readonly Probed[],
    signal: AbortSignal,
  ): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < loadingMaxMs && !signal.aborted; waitedMs += timeouts.latestExpiryMs) {
      const until = this.clock.wall() + timeouts.latestExpiryMs;
      const reports = await Promise.all(
        loading.map(({ app, instance }) => this.client.kv.get(instanceKey({ env, app, instance }))),
      );
      if (reports.includes(null)) return false;
      if ((await this.probe(env, loading)) === 'alive' || signal.aborted) break;
      await firstValueFrom(merge(this.at(until), fromEvent(signal, 'abort')));
    }
    return true;
  }

  private at(time: number): Observable<unknown> {
    return after(this.clock, Math.max(0, time - this.clock.wall()));
  }

  private async probe(env: string, canaries: readonly Probed[]): Promise<'alive' | 'silent' | 'failed'> {
    const results = [...Map.groupBy(canaries, ({ app }) => app)].map(async ([app, readers]) => {
      const verdicts = await this.exchange.ask({
        env,
        app,
        first: { targets: readers.map(targetOf), waitMs: probeMs },
      });
      if (verdicts === undefined) return undefined;
      // A process that has replaced a crashed canary can respond under the same name.
      return readers.every(({ instance, startedAt = -1 }) => verdicts.get(instance)?.startedAt === startedAt);
    });
    const responded = await Promise.all(results);
    if (responded.includes(false)) return 'silent';
    return responded.includes(undefined) ? 'failed' : 'alive';
  }

  private async raftTerm(): Promise<bigint | undefined> {
    return (await this.client.kv.range(instanceRoot, { countOnly: true })).raftTerm;
  }
}

export function targetOf({ instance, sharedId }: Probed): CheckTarget {
  return { name: instance, instanceId: sharedId ?? instance };
}
