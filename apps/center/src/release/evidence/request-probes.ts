import { type RequestPeriod, type RequestSample } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { processOf } from '../../fleet/processes/identity.js';
import { type StoredPast } from '../../fleet/verdict/stored-requests.js';
import { CheckExchange, type Round } from '../../pipeline/preflight/check-exchange.js';
import { storedPast } from './past.js';
import { type Counted } from './sampling.js';
import { targetOf } from './signs-of-life.js';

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
  constructor(private readonly exchange: CheckExchange) {}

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
