import { settledWithin } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigChange, type ConfigRef } from '../../config/serving/config-ref.js';
import { namesOf } from '../../base/unknown-options.js';
import { type FeatureTarget, registerFeature } from '../module/explorer.js';
import { logger } from '../module/logger.js';
import { clockOf } from '../module/started-client.js';
import { defaultConnection } from '../module/tokens.js';
import { drainMsOf } from '../shutdown/shutdown-times.js';
import { ChangeHandler } from './change-handler.js';
import { type ConnectionChoice } from '../module/options.js';
import { checkOptions, choiceNames, chosenConnection } from '../module/option-checks.js';

export interface OnConfigChangeOptions<C extends object = object> extends ConnectionChoice {
  /**
   * Calls the method only when one of these properties changes. The argument still lists all changes. Default:
   * all.
   */
  readonly keys?: readonly (keyof C & string)[];
  /** Also called with the first value, when the application starts; default false. */
  readonly initial?: boolean;
  /** Calls the method only after this time without a further change; default 0. */
  readonly debounce?: Duration;
  /**
   * `latest` combines the changes that arrive during a call. `all` queues one call per change. Default:
   * `latest`.
   */
  readonly concurrency?: 'latest' | 'all';
}

export type ConfigChangeHandler<C> = (change: ConfigChange<C>) => void | Promise<void>;

interface Handled {
  readonly configClass: ConfigClassRef<object>;
  readonly options: OnConfigChangeOptions;
}

const key = Symbol.for('@conclave/client/nest/on-config-change');

const optionNames = namesOf<OnConfigChangeOptions>()({
  ...choiceNames,
  keys: true,
  initial: true,
  debounce: true,
  concurrency: true,
});

/**
 * Calls the method when the values of a config class have changed: once for each release, after the
 * application has started, one call at a time. Errors of the method are logged and counted, and stop nothing.
 * No call begins after the object was told to be destroyed. Shutdown waits for a running call, as long as
 * `shutdown.drain` says.
 *
 * @throws InvalidArgumentError for a malformed debounce; at the start when the class is in no `forFeature`.
 */
export function OnConfigChange<C extends object>(
  configClass: ConfigClassRef<C>,
  options: OnConfigChangeOptions<C> = {},
): <M extends ConfigChangeHandler<C>>(
  target: object,
  property: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void {
  checkOptions('@OnConfigChange', options, optionNames);
  durationMs(options.debounce ?? 0, '@OnConfigChange debounce');
  return (_, __, { value: method }) => {
    if (method === undefined) return;
    const others = (Reflect.getMetadata(key, method) as readonly Handled[] | undefined) ?? [];
    Reflect.defineMetadata(key, [...others, { configClass, options }], method);
  };
}

registerFeature<readonly Handled[]>({
  key,
  onlyStatic: '@OnConfigChange',
  bind: (target) => target.metadata.forEach((handled) => bindHandler(target, handled)),
});

function bindHandler(target: FeatureTarget, { configClass, options }: Handled): void {
  const { instance, connections } = target;
  const name = chosenConnection('@OnConfigChange', options);
  const { keys, initial = false, debounce = 0, concurrency = 'latest' } = options;
  const settings = connections.options(name);
  const clock = clockOf(settings);
  const handler = new ChangeHandler(refOf(target, configClass, name), {
    keys: keys as readonly never[] | undefined,
    debounceMs: durationMs(debounce, 'debounce'),
    concurrency,
    clock,
    call: (change) => call(target, configClass, change),
  });
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= settledWithin(clock, drainMsOf(settings), handler.stop()));
  connections.lifecycle.onStart(() => handler.start(initial));
  connections.lifecycle.onStop(stop);
  stopWithInstance(instance, stop);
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

/** Never rejects. */
async function call(
  target: FeatureTarget,
  configClass: ConfigClassRef<object>,
  change: ConfigChange<object>,
): Promise<void> {
  const { instance, methodName, connections } = target;
  const shown = shownTarget(target);
  try {
    await (instance as Record<string, ConfigChangeHandler<object>>)[methodName]?.(change);
    connections.configs.handled(shown, true);
  } catch (error) {
    connections.configs.handled(shown, false);
    const what = `${shown} failed to handle a change of ${configClass.name}, revision ${change.revision}`;
    logger.error(what, error instanceof Error ? error.stack : String(error));
  }
}

/**
 * Stops the handler when its object is destroyed. Nest destroys dependent modules first, so the SDK's own
 * modules would hear of the shutdown too late.
 */
function stopWithInstance(instance: object, stop: () => Promise<void>): void {
  const destroy = (instance as { onModuleDestroy?: () => unknown }).onModuleDestroy;
  Object.defineProperty(instance, 'onModuleDestroy', {
    configurable: true,
    writable: true,
    value: async function (this: object): Promise<void> {
      await stop();
      await destroy?.call(this);
    },
  });
}
