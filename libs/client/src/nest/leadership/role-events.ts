import { InvalidArgumentError, type LossReason } from '../../base/errors.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { namesOf } from '../../base/unknown-options.js';
import { registerMethodCheck } from '../methods/method-checks.js';
import { addToMethod, asMethodOf } from '../methods/wrapped-method.js';
import { registerFeature } from '../module/explorer.js';
import { applicationOf } from '../shutdown/application.js';
import { type NamedElection } from './join-election.js';
import { type RoleEvent } from './role-listener.js';
import { checkOptions, rejectStandardDecorator } from '../module/option-checks.js';

/** The reason why a leadership ended. `closed` means that its work did not finish in time at shutdown. */
export type Deposition = LossReason | 'resigned';

export interface RoleEventOptions {
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

interface Handler extends NamedElection {
  readonly event: RoleEvent;
}

const key = Symbol.for('@conclave/client/nest/role-events');

type HandlerDecorator<News> = <M extends (news: News) => unknown>(
  target: object,
  name: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void;

const optionNames = namesOf<RoleEventOptions>()({ connection: true });

function handler<News>(
  decorator: string,
  event: RoleEvent,
  election: string,
  options: RoleEventOptions,
): HandlerDecorator<News> {
  checkOptions(decorator, options, optionNames);
  return (target, name, descriptor) => {
    rejectStandardDecorator(decorator, name);
    const { value } = descriptor;
    if (value === undefined)
      throw new InvalidArgumentError(`${decorator} on ${String(name)}: it belongs on a method`);
    addToMethod<Handler>(
      key,
      { event, election, connection: options.connection },
      asMethodOf(target, name, value),
    );
  };
}

/**
 * Calls the method with the Leadership each time this instance is elected. When the instance resigns, the next
 * leader waits for the method. If the method fails, the instance resigns in favor of a waiting candidate. If there is none, it
 * stays the leader. After the loss error of its own Leadership, as from `assertHeld`, it resigns and campaigns again.
 *
 * @example
 * ```ts
 * import { setTimeout } from 'node:timers/promises';
 * import { type Leadership } from '@conclave/client';
 * import { OnElected } from '@conclave/client/nest';
 * import { Injectable } from '@nestjs/common';
 *
 * @Injectable()
 * export class Outbox {
 *   @OnElected('outbox')
 *   async flushWhileLeading(leadership: Leadership): Promise<void> {
 *     while (!leadership.stopping.aborted) {
 *       leadership.assertHeld('1s');
 *       await fetch('https://mail.example/outbox/flush', { method: 'POST', signal: leadership.signal });
 *       await setTimeout(1000);
 *     }
 *   }
 * }
 * ```
 */
export function OnElected(election: string, options: RoleEventOptions = {}): HandlerDecorator<Leadership> {
  return handler('@OnElected', 'elected', election, options);
}

/**
 * Calls the method with the reason when this instance's leadership ends. On resignation or shutdown, the next leader
 * waits for it. It is called once for each leadership for which the provider's `@OnElected` methods were called: after
 * they have settled, when the drain time has passed, or at once after a loss. The instance campaigns again only when all
 * these methods have settled. Errors are logged.
 */
export function OnDeposed(election: string, options: RoleEventOptions = {}): HandlerDecorator<Deposition> {
  return handler('@OnDeposed', 'deposed', election, options);
}

registerMethodCheck(key, ({ title, isLazy }) => {
  if (isLazy)
    throw new InvalidArgumentError(
      `${title} is in a lazy module, so it could miss a term that has already begun; move its class to a module that is imported at startup`,
    );
});

registerFeature<readonly Handler[]>({
  key,
  onlyStatic: '@OnElected and @OnDeposed',
  bind: ({ instance, methodName, metadata, connections }) => {
    const { roles } = applicationOf(connections);
    for (const { event, election, connection } of metadata)
      roles.join(election, connection).listener(instance).add(event, methodName);
  },
});
