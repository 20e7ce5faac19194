import { ServiceUnavailableException } from '@nestjs/common';
import { InvalidArgumentError, type NotLeaderError } from '../../base/errors.js';
import { hasJob } from '../schedules/job-feature.js';
import { registerMethodCheck } from './method-checks.js';
import { isRoute, isScheduled } from './method-kinds.js';
import { addToMethod } from './wrapped-method.js';

const key = Symbol.for('@conclave/client/nest/follower-default');

/** What `@LeaderOnly` does on a follower without `onFollower`. A follower never confirms work that it has skipped. */
export class FollowerDefault {
  private readonly isAboveJob: boolean;

  /** Create it when the decorator is applied. The start then fails unless the method has a default. */
  constructor(
    private readonly target: object,
    private readonly name: string | symbol,
    wrapper: object,
  ) {
    this.isAboveJob = hasJob(target, name);
    addToMethod(key, this, wrapper);
  }

  /** Skips a scheduled method. @throws a 503 for a route, and the given error for a method that the start has not checked. */
  apply(instance: object, error: NotLeaderError): undefined {
    // An override can have the route or schedule, and call this method with `super`.
    const method: unknown = Reflect.get(instance, this.name);
    if (typeof method !== 'function' || this.problemOf(method) !== undefined) throw error;
    if (!isRoute(method)) return undefined;
    const body = {
      statusCode: 503,
      code: 'not-leader',
      message: 'This instance is not the leader. Retry later.',
    };
    throw new ServiceUnavailableException(body, { cause: error });
  }

  /** Why the method has no default. */
  problemOf(outermost: object | undefined): string | undefined {
    if (!this.isAboveJob && hasJob(this.target, this.name))
      return 'it is below the decorator of a job, which would record a skipped run as a success';
    const kinds = [isRoute, isScheduled].filter((is) => outermost !== undefined && is(outermost));
    if (kinds.length === 1) return undefined;
    return kinds.length === 0
      ? 'it is neither a route nor a scheduled method'
      : 'it is both a route and a scheduled method';
  }
}

registerMethodCheck<readonly FollowerDefault[]>(key, ({ title, metadata, outermost }) => {
  for (const each of metadata) {
    const problem = each.problemOf(outermost);
    if (problem !== undefined)
      throw new InvalidArgumentError(
        `@LeaderOnly on ${title} needs the option onFollower, because ${problem}. Pass { onFollower: 'throw' } if the caller must know that the work was not done, or { onFollower: 'skip' } if the leader makes the same call itself, as from a timer`,
      );
  }
});
