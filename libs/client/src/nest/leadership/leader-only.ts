import { isObservable } from 'rxjs';
import { NotLeaderError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { defaultAbortGraceMs } from '../../concurrency/locks/hold-limit.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { LiveLeadership, performAsLeader } from '../../concurrency/elections/live-leadership.js';
import { namesOf } from '../../base/unknown-options.js';
import { type KeepHold } from '../../lazy-results/held-result.js';
import { OuterElections } from '../locks/outer-elections.js';
import { FollowerDefault } from '../methods/follower-default.js';
import { type MarkedParameters } from '../methods/marked-parameters.js';
import {
  type AsyncMethod,
  hasMark,
  type MethodCall,
  type MethodSite,
  type Skippable,
  wrapMethod,
} from '../methods/wrapped-method.js';
import { withConnections } from '../methods/with-connections.js';
import { withMethodResult } from '../methods/method-result.js';
import { clockOf } from '../module/started-client.js';
import { applicationOf } from '../shutdown/application.js';
import { joinElection } from './join-election.js';
import { checkOptions } from '../module/option-checks.js';

/** The argument of an `onFollower` function. */
export interface FollowerContext {
  readonly election: string;
  /** The value that the leader proclaims; null when no leader is known. */
  readonly leader: string | null;
  readonly args: readonly unknown[];
}

export interface LeaderOnlyOptions {
  /**
   * On a follower, `skip` returns undefined and `throw` rejects with `NotLeaderError`. A function is called
   * instead, with the same `this`. Any method other than a route or a scheduled one needs this option. Default: 503 for a
   * route, and `skip` with `@Cron`, `@Interval` or `@Timeout`.
   */
  readonly onFollower?: 'skip' | 'throw' | ((context: FollowerContext) => unknown);
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

type Decorated = <M extends AsyncMethod>(
  target: object,
  key: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void;

type DecoratedSkippable = <M extends AsyncMethod>(
  target: object,
  key: string | symbol,
  descriptor: TypedPropertyDescriptor<M> & Skippable<M>,
) => void;

const optionNames = namesOf<LeaderOnlyOptions>()({ onFollower: true, connection: true });

/**
 * Runs an async method only while this instance is the leader. {@link LeaderSignal} passes it a signal that aborts when
 * it should stop. A resigning leader waits for the method, up to the drain time. If leadership ends before the method
 * has settled, the call rejects with LeadershipLostError, even if the method returned normally. All this also
 * covers an Observable that the method resolves to, until it ends. While a leader resigns, the method runs only when
 * the leader's unfinished work calls it.
 *
 * On a follower, a route responds with 503, and a method with `@Cron`, `@Interval` or `@Timeout` is skipped. Any other
 * method needs `onFollower`, or the application fails to start.
 *
 * @throws InvalidArgumentError, when the class is declared, for a method that does not return a promise.
 */
export function LeaderOnly(
  election: string,
  options?: LeaderOnlyOptions & {
    readonly onFollower?: Exclude<LeaderOnlyOptions['onFollower'], 'skip' | undefined>;
  },
): Decorated;
export function LeaderOnly(election: string, options?: LeaderOnlyOptions): DecoratedSkippable;
export function LeaderOnly(election: string, options: LeaderOnlyOptions = {}): Decorated {
  checkOptions('@LeaderOnly', options, optionNames);
  const { onFollower, connection } = options;
  return (target, key, descriptor) => {
    const guarded = withConnections(connection, async (call, connections, site) => {
      const { roles, work } = applicationOf(connections);
      const { leadershipOfCaller: leadership, leader } = roles.join(election, connection);
      if (leadership !== undefined) {
        const clock = clockOf(connections.options(connection));
        return withMethodResult(site, (keep) =>
          work.track(
            underLeadership(leadership, keeping(call, site, keep, { held: leadership, clock })),
            site.title,
          ),
        );
      }
      if (onFollower === 'skip') return undefined;
      if (typeof onFollower === 'function')
        return onFollower.call(call.instance, { election, leader, args: call.args });
      const error = new NotLeaderError(
        `${site.title} is for the leader of '${election}', and this process does not lead`,
        leader,
      );
      if (byDefault === undefined) throw error;
      return byDefault.apply(call.instance, error);
    });
    const method = wrapMethod('@LeaderOnly', target, key, descriptor, guarded);
    const byDefault: FollowerDefault | undefined =
      onFollower === undefined ? new FollowerDefault(target, key, method) : undefined;
    joinElection({ election, connection }, method);
    OuterElections.add(election, target, key);
  };
}

/** Extends a call to the Observable that it returns. Its signals also abort when the subscriber unsubscribes. */
function keeping(
  call: MethodCall,
  site: MethodSite,
  keep: KeepHold,
  hold: { held: Leadership; clock: Clock },
): MethodCall {
  const unsubscribed = new AbortController();
  const abort = (reason: Error): void => unsubscribed.abort(reason);
  const proceed = async (): Promise<unknown> => {
    const { stopping } = hold.held;
    const within = hold.held instanceof LiveLeadership ? hold.held.withinThisCall() : undefined;
    const signal = hasMark(site, 'leaderSignal', 'stopSignal')
      ? AbortSignal.any([stopping, unsubscribed.signal])
      : stopping;
    const result = await call.proceed({ leaderSignal: signal, stopSignal: signal });
    if (!isObservable(result)) return result;
    return keep(result, { ...hold, abort, within, graceMs: defaultAbortGraceMs });
  };
  return { ...call, proceed };
}

/**
 * Runs the wrapped method under a leadership.
 *
 * @throws LeadershipLostError (rejects) when the leadership ended before the method has settled.
 */
export function underLeadership(
  leadership: Leadership,
  call: MethodCall,
  more: MarkedParameters = {},
): Promise<unknown> {
  const { stopping } = leadership;
  return performAsLeader(leadership, async () => {
    const result = await call.proceed({ ...more, leaderSignal: stopping, stopSignal: stopping });
    // A blocked event loop may have delayed every timer, so the clock is checked once more.
    leadership.assertHeld();
    return result;
  });
}
