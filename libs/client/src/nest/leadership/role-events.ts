import { InvalidArgumentError, type LossReason } from '../../base/errors.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { namesOf } from '../../base/unknown-options.js';
import { addToMethod } from '../methods/wrapped-method.js';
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
  return (_target, name, descriptor) => {
    rejectStandardDecorator(decorator, name);
    const { value } = descriptor;
    if (value === undefined)
      throw new InvalidArgumentError(`${decorator} on ${String(name)}: it belongs on a method`);
    addToMethod<Handler>(key, { event, election, connection: options.connection }, value);
  };
}

/**
 * Calls the method with the Leadership each time that this application is elected. A resigning leader waits
 * for the method, within the drain. If the method fails, the application yields to a waiting candidate. Without
 * one, it keeps leading.
 */
export function OnElected(election: string, options: RoleEventOptions = {}): HandlerDecorator<Leadership> {
  return handler('@OnElected', 'elected', election, options);
}

/**
 * Calls the method when a leadership ends, with the reason. At a resignation or a shutdown, the next leader waits
 * for it, within the drain. It is called once for each leadership that the `@OnElected` methods of the same
 * instance were called for: after they have settled (or the drain is over), and before the next leadership.
 * Errors are logged.
 */
export function OnDeposed(election: string, options: RoleEventOptions = {}): HandlerDecorator<Deposition> {
  return handler('@OnDeposed', 'deposed', election, options);
}

registerFeature<readonly Handler[]>({
  key,
  onlyStatic: '@OnElected and @OnDeposed',
  bind: ({ instance, methodName, metadata, connections }) => {
    const { roles } = applicationOf(connections);
    for (const { event, election, connection } of metadata)
      roles.join(election, connection).listener(instance).add(event, methodName);
  },
});
