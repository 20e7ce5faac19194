import { settledWithin } from '../../base/cancellation.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { snapshotOf } from '../../base/snapshot-of.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigChange, type ConfigRef } from '../../config/serving/config-ref.js';
import { namesOf } from '../../base/unknown-options.js';
import { addToMethod, asMethodOf } from '../methods/wrapped-method.js';
import { type FeatureTarget, registerFeature } from '../module/explorer.js';
import { logger } from '../module/logger.js';
import { clockOf } from '../module/started-client.js';
import { defaultConnection } from '../module/tokens.js';
import { drainMsOf } from '../shutdown/shutdown-times.js';
import { internalsOf } from '../../config/config-internals.js';
import {
  type ChangeOptions,
  type ConfigChangeHandler,
  handlerTimes,
} from '../../config/serving/change-handler.js';
import { type ChangeHandlers, detachedHandlers } from '../../config/serving/change-handlers.js';
import { changeNames } from '../../option-names.js';
import { type ConnectionChoice } from '../module/options.js';
import {
  checkOptions,
  choiceNames,
  chosenConnection,
  rejectStandardDecorator,
} from '../module/option-checks.js';
import { HandlerSecrets } from './handler-secrets.js';

export interface OnConfigChangeOptions<C extends object = object>
  extends ChangeOptions<C>, ConnectionChoice {}

export type { ConfigChangeHandler };

interface Handled {
  readonly configClass: ConfigClassRef<object>;
  readonly options: OnConfigChangeOptions;
}

const key = Symbol.for('@conclave/client/nest/on-config-change');

const optionNames = namesOf<OnConfigChangeOptions>()({ ...choiceNames, ...changeNames });

/**
 * Calls the method when the values of a config class change: once per release, one call at a time. Calls begin after
 * the application has started, and include a release that arrived during startup.
 *
 * This instance reports the release as in progress until the method finishes. If the method throws or times out, it
 * reports the release as failed, until a later call succeeds. Errors are logged and counted in the metrics.
 *
 * No call begins once Nest starts to destroy the provider. Shutdown waits up to `shutdown.drain` for a running call.
 *
 * @throws InvalidArgumentError for a malformed duration, or at startup if no `forFeature` lists the class.
 *
 * @example
 * ```ts
 * import { type ConfigChange } from '@conclave/client';
 * import { ConfigClass, OnConfigChange } from '@conclave/client/nest';
 * import { Injectable } from '@nestjs/common';
 * import { IsString } from 'class-validator';
 *
 * // List this class in the module's `ConclaveModule.forFeature([…])`.
 * @ConfigClass({ namespace: 'moderation' })
 * export class ModerationConfig {
 *   @IsString() blockedPattern: string = 'spam';
 * }
 *
 * @Injectable()
 * export class CommentFilter {
 *   private blocked?: RegExp;
 *
 *   // An invalid pattern throws here, so this instance reports the release as failed.
 *   @OnConfigChange(ModerationConfig, { initial: true })
 *   compile({ current }: ConfigChange<ModerationConfig>): void {
 *     this.blocked = new RegExp(current.blockedPattern, 'i');
 *   }
 *
 *   allows(comment: string): boolean {
 *     return !this.blocked?.test(comment);
 *   }
 * }
 * ```
 */
export function OnConfigChange<C extends object>(
  configClass: ConfigClassRef<C>,
  options: OnConfigChangeOptions<C> = {},
): <M extends ConfigChangeHandler<C>>(
  target: object,
  property: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void {
  const connection = chosenConnection(options);
  checkOptions('@OnConfigChange', options, optionNames);
  handlerTimes(options, '@OnConfigChange');
  return (target, property, descriptor) => {
    rejectStandardDecorator('@OnConfigChange', property);
    const { value: method } = descriptor;
    if (method === undefined) return;
    addToMethod(
      key,
      { configClass, options: { ...options, connection } },
      asMethodOf(target, property, method),
    );
  };
}

registerFeature<readonly Handled[]>({
  key,
  onlyStatic: '@OnConfigChange',
  bind: (target) => target.metadata.forEach((handled) => bindHandler(target, handled)),
});

function bindHandler(target: FeatureTarget, { configClass, options }: Handled): void {
  const { instance, connections } = target;
  const name = chosenConnection(options);
  const settings = connections.options(name);
  const clock = clockOf(settings);
  const handlers = internalsOf(connections.client(name).config)?.handlers ?? unreported(target, clock);
  const ref = refOf(target, configClass, name);
  const secrets = new HandlerSecrets(connections.client(name), configClass);
  secrets.remember(snapshotOf(ref));
  const handler = handlers.create(
    ref,
    shownTarget(target),
    (change) => call(target, configClass, change, secrets),
    options,
  );
  handler.catchUp(connections.configs.changesDuringStartup(ref));
  const { variables } = connections.values;
  variables.readers.addFollower(
    instance.constructor.name,
    variables.ofClass(connections.client(name), configClass, options.keys),
  );
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= settledWithin(clock, drainMsOf(settings), handler.stop()));
  // A bootstrap hook may wait for the first call of an `initial` handler.
  connections.lifecycle[options.initial === true ? 'onStart' : 'onUp'](() => handler.start());
  connections.lifecycle.onStop(stop);
  stopWithInstance(instance, stop);
}

function unreported(target: FeatureTarget, clock: Clock): ChangeHandlers {
  logger.warn(
    `the results of ${shownTarget(target)} do not count for releases, because its client comes from another copy of @conclave/client; install only one copy`,
  );
  return detachedHandlers(clock);
}

function shownTarget({ instance, methodName }: FeatureTarget): string {
  return `${instance.constructor.name}.${methodName}`;
}

function refOf(target: FeatureTarget, configClass: ConfigClassRef<object>, name: string): ConfigRef<object> {
  const ref = target.connections.configs.find(name, configClass);
  if (ref !== undefined) return ref;
  const connection = name === defaultConnection ? '' : `, { connection: '${name}' }`;
  throw new InvalidArgumentError(
    `@OnConfigChange(${configClass.name}) of ${shownTarget(target)}: import ConclaveModule.forFeature([${configClass.name}]${connection}) in its module`,
  );
}

async function call(
  target: FeatureTarget,
  configClass: ConfigClassRef<object>,
  change: ConfigChange<object>,
  secrets: HandlerSecrets,
): Promise<void> {
  const { instance, methodName, connections } = target;
  const shown = shownTarget(target);
  secrets.remember(change.previous, change.current);
  try {
    await (instance as Record<string, ConfigChangeHandler<object>>)[methodName]?.(change);
    connections.configs.handled(shown, true);
  } catch (error) {
    connections.configs.handled(shown, false);
    const what = `${shown} failed to handle a change of ${configClass.name}, revision ${change.revision}`;
    logger.error(what, secrets.redactedStack(error));
    throw error;
  }
}

const stopsOfInstances = new WeakMap<object, (() => Promise<void>)[]>();

/**
 * Stops all handlers of an object together when it is destroyed. Nest destroys dependent modules first, so the
 * SDK's own modules would hear of the shutdown too late.
 */
function stopWithInstance(instance: object, stop: () => Promise<void>): void {
  const known = stopsOfInstances.get(instance);
  if (known !== undefined) return void known.push(stop);
  const stops = [stop];
  stopsOfInstances.set(instance, stops);
  const destroy = (instance as { onModuleDestroy?: () => unknown }).onModuleDestroy;
  Object.defineProperty(instance, 'onModuleDestroy', {
    configurable: true,
    writable: true,
    value: async function (this: object): Promise<void> {
      await Promise.all(stops.map((each) => each()));
      await destroy?.call(this);
    },
  });
}
