import { InvalidArgumentError } from '../../base/errors.js';
import { registerMethodCheck } from '../methods/method-checks.js';
import { isScheduled } from '../methods/method-kinds.js';
import { addToMethod, copyMetadata, titleOf } from '../methods/wrapped-method.js';
import { registerFeature } from '../module/explorer.js';
import { type CronOptions } from './cron-options.js';
import { schedulePackage } from './scheduler-parts.js';

type Cron = (
  expression: string,
  options: CronOptions & { readonly name?: string },
) => (target: object, key: string | symbol, descriptor: PropertyDescriptor) => unknown;

interface TimerMetadata {
  /** The function that `Cron` has marked. */
  readonly scheduled: object;
  /** The metadata that `Cron` has set. */
  readonly values: ReadonlyMap<unknown, unknown>;
  /** True if a decorator below has already scheduled the method. */
  readonly replacesSchedule: boolean;
}

const timerKey = Symbol.for('@conclave/client/nest/timers');

/**
 * Makes the decorated method a job of @nestjs/schedule. @throws InvalidArgumentError when that package is not
 * installed.
 */
export function scheduleMethod(
  expression: string,
  options: CronOptions & { readonly name?: string; readonly context?: object },
  target: object,
  key: string | symbol,
  descriptor: PropertyDescriptor,
): void {
  const { Cron } = schedulePackage<{ readonly Cron: Cron }>();
  const method = descriptor.value as object;
  const replacesSchedule = isScheduled(method);
  const otherKeys = new Set<unknown>(Reflect.getMetadataKeys(method));
  Cron(expression, options)(target, key, descriptor);
  // An error tracker can make `Cron` replace the function.
  const scheduled = descriptor.value as object;
  const keys = (Reflect.getMetadataKeys(scheduled) as unknown[]).filter((each) => !otherKeys.has(each));
  const values = new Map(keys.map((each) => [each, Reflect.getMetadata(each, scheduled) as unknown]));
  addToMethod<TimerMetadata>(timerKey, { scheduled, values, replacesSchedule }, method);
  copyMetadata(method, scheduled);
}

registerMethodCheck<readonly TimerMetadata[]>(timerKey, ({ title, metadata, outermost }) => {
  if (outermost === undefined)
    throw new InvalidArgumentError(
      `the job ${title} would never run, because a decorator has replaced the method by an accessor, which @nestjs/schedule ignores; remove that decorator`,
    );
  if (metadata.length > 1 || metadata.some((timer) => hasOtherSchedule(timer, outermost)))
    throw new InvalidArgumentError(
      `${title} has two schedule decorators, but @nestjs/schedule keeps only one schedule per method; give each schedule its own method`,
    );
});

/** A schedule decorator above the job's overwrites its metadata, or sets it on another decorator's function. */
function hasOtherSchedule(
  { scheduled, values, replacesSchedule }: TimerMetadata,
  outermost: object,
): boolean {
  const differs = (method: object): boolean =>
    values
      .entries()
      .some(([key, value]) => Reflect.hasMetadata(key, method) && Reflect.getMetadata(key, method) !== value);
  return replacesSchedule || differs(scheduled) || differs(outermost);
}

// The scheduler reads only the instance's function, which may be that of another decorator.
registerFeature<readonly [TimerMetadata]>({
  key: timerKey,
  bind: ({ instance, methodName, metadata: [{ scheduled, values }] }) => {
    const method: unknown = Reflect.get(instance, methodName);
    const declared = Reflect.get(Reflect.getPrototypeOf(instance)!, methodName) as { readonly name: string };
    if (!standsFor(method, declared))
      throw new InvalidArgumentError(
        `the job ${titleOf(instance, methodName)} would never run, because a property of the instance has replaced the method; keep it a plain method`,
      );
    copyMetadata(scheduled, method, [...values.keys()]);
  },
});

/**
 * True for the method itself, its bound copy, a wrapper that has kept its metadata, and a test's spy. The scheduler would
 * call any other function on every instance, without a claim.
 */
function standsFor(method: unknown, declared: { readonly name: string }): method is object {
  if (typeof method !== 'function') return false;
  const isSpy = Reflect.get(method, 'mock') !== undefined;
  return method === declared || method.name === `bound ${declared.name}` || isScheduled(method) || isSpy;
}
