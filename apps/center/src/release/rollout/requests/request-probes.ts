import { type RequestPeriod, type RequestSample } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type StoredPast } from '../../../fleet/verdict/stored-requests.js';
import { CheckExchange } from '../../../pipeline/preflight/check-exchange.js';
import { type Verdicts } from '../../../pipeline/preflight/open-check.js';
import { processOf } from '../cohort.js';
import { type Reader } from '../readers.js';
import { type Canary, type RolloutProgress } from '../rollout-row.js';
import { targetOf } from '../signs-of-life.js';
import { mergedPasts, storedPast } from './past.js';
import { type Counted, sampledCanaries } from './sampling.js';

const waitMs = 1_500;
/** The change may be what keeps a canary busy. */
const canaryWaitMs = 8_500;

/** By process. An instance that has not responded is absent. */
export type Samples = ReadonlyMap<string, readonly RequestSample[]>;

/** Requests counts from instances. They send none by themselves, so a fleet without a change writes nothing. */
@Injectable()
export class RequestProbes {
  constructor(private readonly exchange: CheckExchange) {}

  totals(env: string, canaries: readonly Counted[], others: readonly Counted[]): Promise<Samples> {
    return this.ask(env, 'totals', [...canaries, ...others], canaries);
  }

  /** The pasts of those that respond. Call it before they get the change, which may restart them. */
  async pasts(env: string, instances: readonly Counted[]): Promise<readonly StoredPast[]> {
    const samples = await this.ask(env, 'recent', instances, []);
    return instances.flatMap((instance) => {
      const own = samples.get(processOf(instance));
      return own === undefined ? [] : storedPast(instance, own);
    });
  }

  /** Adds the recent past of the canaries that are not in `before`. */
  async withPasts(
    env: string,
    before: readonly Canary[],
    progress: RolloutProgress,
    readers: readonly Reader[],
  ): Promise<RolloutProgress> {
    const known = new Set(before.map(processOf));
    if (progress.cohort.every((canary) => known.has(processOf(canary)))) return progress;
    const sampled = sampledCanaries(progress.cohort, readers);
    const added = sampled.filter((reader) => !known.has(processOf(reader)) && reader.content === 'pending');
    if (added.length === 0) return progress;
    const pasts = mergedPasts(progress.requests?.pasts ?? [], await this.pasts(env, added), sampled);
    return { ...progress, requests: { ...progress.requests, pasts } };
  }

  private async ask(
    env: string,
    requests: RequestPeriod,
    readers: readonly Counted[],
    awaited: readonly Counted[],
  ): Promise<Samples> {
    const samples = new Map<string, readonly RequestSample[]>();
    const exchanges = [...new Set(readers.map(({ app }) => app))].map(async (app) => {
      const own = readers.filter((reader) => reader.app === app);
      const isDone = (verdicts: Verdicts): boolean =>
        awaited.every((reader) => reader.app !== app || verdicts.has(reader.instance));
      const verdicts = await this.exchange.ask({
        env,
        app,
        requests,
        first: { targets: own.map(targetOf), waitMs },
        second: (first) => (isDone(first) ? undefined : { targets: [], waitMs: canaryWaitMs, isDone }),
      });
      for (const reader of own) {
        const verdict = verdicts?.get(reader.instance);
        // A process that has replaced a crashed one can respond under the same name.
        if (verdict !== undefined && verdict.startedAt === reader.startedAt)
          samples.set(processOf(reader), verdict.requests ?? []);
      }
    });
    await Promise.all(exchanges);
    return samples;
  }
}
