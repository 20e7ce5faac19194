import { type RequestPeriod, type RequestSample } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { reportedDocuments } from '../../../fleet/instance/reported-releases.js';
import { RecentEnds } from '../../../fleet/verdict/recent-ends.js';
import { type StoredPast } from '../../../fleet/verdict/stored-requests.js';
import { CheckExchange, type Round } from '../../../pipeline/preflight/check-exchange.js';
import { buildOf, processOf } from '../cohort.js';
import { type Reader } from '../readers.js';
import { type Canary, type RolloutProgress } from '../rollout-row.js';
import { targetOf } from '../signs-of-life.js';
import { mergedPasts, storedPast } from './past.js';
import { type Counted, sampledCanaries } from './sampling.js';
import { taskPasts } from './task-pasts.js';

const waitMs = 1_500;
/** The change may be what keeps a canary busy. */
const canaryWaitMs = 8_500;
/** Without any past, an app's failures could not stop the change. A longer wait would delay the hotfix of a crash loop. */
const pastWaitMs = 3_500;

/** By process. An instance that has not responded is absent. */
export type Samples = ReadonlyMap<string, readonly RequestSample[]>;

/** Requests counts from instances. They send none by themselves, so a fleet without a change writes nothing. */
@Injectable()
export class RequestProbes {
  constructor(
    private readonly exchange: CheckExchange,
    private readonly ends: RecentEnds,
  ) {}

  totals(env: string, canaries: readonly Counted[], others: readonly Counted[]): Promise<Samples> {
    return this.ask(env, 'totals', [...canaries, ...others], (app) => ({
      waitMs: canaryWaitMs,
      isDone: (verdicts) => canaries.every((each) => each.app !== app || verdicts.has(each.instance)),
    }));
  }

  /** The pasts of those that respond. Call it before they get the change, which may restart them. */
  async pasts(env: string, instances: readonly Counted[]): Promise<readonly StoredPast[]> {
    const samples = await this.ask(env, 'recent', instances, () => ({
      waitMs: pastWaitMs,
      isDone: ({ size }) => size > 0,
    }));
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
    const tasks = this.ends
      .tasksIn(env)
      .filter(({ row }) => reportedDocuments(row).every(({ running }) => running.gray === undefined));
    const builds = new Set(sampled.map(buildOf));
    const finished = taskPasts(
      tasks.filter(({ id, row }) => builds.has(buildOf({ ...id, build: row.build }))),
    );
    const pasts = mergedPasts(
      progress.requests?.pasts ?? [],
      [...finished, ...(await this.pasts(env, added))],
      sampled,
    );
    return { ...progress, requests: { ...progress.requests, pasts } };
  }

  /** @param extensionOf how much longer to wait for an app's responses, and for which. */
  private async ask(
    env: string,
    requests: RequestPeriod,
    readers: readonly Counted[],
    extensionOf: (app: string) => Required<Omit<Round, 'targets'>>,
  ): Promise<Samples> {
    const samples = new Map<string, readonly RequestSample[]>();
    const exchanges = [...new Set(readers.map(({ app }) => app))].map(async (app) => {
      const own = readers.filter((reader) => reader.app === app);
      const extension = extensionOf(app);
      const verdicts = await this.exchange.ask({
        env,
        app,
        requests,
        first: { targets: own.map(targetOf), waitMs },
        second: (first) => (extension.isDone(first) ? undefined : { targets: [], ...extension }),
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
