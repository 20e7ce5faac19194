import { Inject, Injectable } from '@nestjs/common';
import { type Duration, durationMs } from '../../base/duration.js';
import { namesOf } from '../../base/unknown-options.js';
import { Connections } from '../module/connections.js';
import { healthFacts } from './health-facts.js';
import { judgeHealth } from './judge-health.js';
import { type HealthResult, loadTerminus, terminusResult } from './terminus-result.js';
import { type ConnectionChoice } from '../module/options.js';
import { checkOptions, choiceNames, chosenConnection } from '../module/option-checks.js';

export interface HealthOptions extends ConnectionChoice {
  /**
   * After this time without a connection or without fresh configuration, the status is `down` instead of
   * `degraded`; default: never.
   */
  readonly maxStale?: Duration;
  /** How long a client without a connection may take to connect; default 1 s. */
  readonly timeout?: Duration;
}

const optionNames = namesOf<HealthOptions>()({ ...choiceNames, maxStale: true, timeout: true });

/**
 * A health indicator for `@nestjs/terminus`. `up`: everything works. `degraded`: the application works with stale or
 * cached configuration, or with an older release because the latest was rejected. `down`: configuration was never
 * loaded, the store was never reached, or a leader is past its deadline.
 */
@Injectable()
export class ConclaveHealthIndicator {
  constructor(@Inject(Connections) private readonly connections: Connections) {}

  /**
   * Returns the health of a connection under this key.
   *
   * @throws (rejects) InvalidArgumentError if `@nestjs/terminus` is not installed or the connection does not exist;
   * HealthCheckError with `@nestjs/terminus` 10.
   */
  async isHealthy(key: string, options: HealthOptions = {}): Promise<HealthResult> {
    const connection = chosenConnection(options);
    checkOptions('isHealthy()', options, optionNames);
    const terminus = loadTerminus();
    const limitMs = durationMs(options.timeout ?? '1s', 'timeout');
    const maxStaleMs =
      options.maxStale === undefined ? Number.POSITIVE_INFINITY : durationMs(options.maxStale, 'maxStale');
    const facts = await healthFacts(this.connections, connection, limitMs);
    return terminusResult(key, judgeHealth(facts, maxStaleMs), terminus);
  }
}
