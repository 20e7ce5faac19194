import { namesOf } from '../../base/unknown-options.js';
import { asMethodOf, setOnMethod } from '../methods/wrapped-method.js';
import { registerFeature } from '../module/explorer.js';
import {
  checkOptions,
  choiceNames,
  chosenConnection,
  rejectStandardDecorator,
} from '../module/option-checks.js';

export interface RolloutHealthCheckOptions {
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

const key = Symbol.for('@conclave/client/nest/rollout-health-check');

const optionNames = namesOf<RolloutHealthCheckOptions>()(choiceNames);

/**
 * Registers a method as a health check for rollouts, from application startup until shutdown. It also works on the
 * method of a `@nestjs/terminus` controller: the rollout then names the indicators that are down. The method is called
 * without arguments, guards or interceptors. See `client.config.addHealthCheck`.
 */
export function RolloutHealthCheck(
  options: RolloutHealthCheckOptions = {},
): <M extends () => unknown>(
  target: object,
  property: string | symbol,
  descriptor: TypedPropertyDescriptor<M>,
) => void {
  const connection = chosenConnection(options);
  checkOptions('@RolloutHealthCheck', options, optionNames);
  return (target, property, descriptor) => {
    rejectStandardDecorator('@RolloutHealthCheck', property);
    const { value: method } = descriptor;
    if (method !== undefined) setOnMethod(key, { connection }, asMethodOf(target, property, method));
  };
}

registerFeature<RolloutHealthCheckOptions>({
  key,
  onlyStatic: '@RolloutHealthCheck',
  bind: ({ instance, methodName, metadata, connections }) => {
    const { config } = connections.client(chosenConnection(metadata));
    const check = (): unknown => (instance as Record<string, () => unknown>)[methodName]?.();
    connections.lifecycle.onStart(() => void config.addHealthCheck(check));
  },
});
