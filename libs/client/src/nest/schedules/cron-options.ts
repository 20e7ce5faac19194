import { namesOf } from '../../base/unknown-options.js';
import { machineZone } from '../../services/jobs/schedule-source.js';
import { declaredMethods } from '../methods/declared-methods.js';
import { copyMetadata, setOnMethod } from '../methods/wrapped-method.js';
import { registerFeature } from '../module/explorer.js';
import { schedulePackage } from './scheduler-parts.js';

/**
 * The options of `@Cron`, which runs the job. Versions of `@nestjs/schedule` ignore options that they do not support.
 */
export interface CronOptions {
  /** An IANA time zone. Set it if your machines' zones differ. Default: the machine's. */
  readonly timeZone?: string;
  /** The offset from UTC in minutes, instead of a zone. Default: none. */
  readonly utcOffset?: number;
  /** Skips a run while the previous one is in progress. Default: false. */
  readonly waitForCompletion?: boolean;
  /** Registers the job without running it; default false. */
  readonly disabled?: boolean;
  /** Does not let the pending timer keep the process running; default false. */
  readonly unrefTimeout?: boolean;
  /** How many milliseconds a run may be late; default 250. */
  readonly threshold?: number;
  /** Milliseconds from application startup until the schedule begins. Default: 0. */
  readonly initialDelay?: number;
}

export const cronNames = namesOf<CronOptions>()({
  timeZone: true,
  utcOffset: true,
  waitForCompletion: true,
  disabled: true,
  unrefTimeout: true,
  threshold: true,
  initialDelay: true,
});

type Cron = (
  expression: string,
  options: CronOptions & { readonly name?: string },
) => (target: object, key: string | symbol, descriptor: PropertyDescriptor) => unknown;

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
  const otherKeys = new Set<unknown>(Reflect.getMetadataKeys(method));
  Cron(expression, options)(target, key, descriptor);
  // An error tracker can make `Cron` replace the function.
  const scheduled = descriptor.value as object;
  const keys = (Reflect.getMetadataKeys(scheduled) as unknown[]).filter((each) => !otherKeys.has(each));
  setOnMethod(timerKey, { scheduled, keys } satisfies TimerMetadata, method);
  copyMetadata(method, scheduled);
}

/** The function that `Cron` has marked, and the keys of that metadata. */
interface TimerMetadata {
  readonly scheduled: object;
  readonly keys: readonly unknown[];
}

const timerKey = Symbol.for('@conclave/client/nest/timer');

// The scheduler reads only the outermost function, which may be that of another decorator.
registerFeature<TimerMetadata>({
  key: timerKey,
  bind: ({ instance, methodName, metadata: { scheduled, keys } }) => {
    if (isSchedulable(instance, methodName))
      copyMetadata(scheduled, Reflect.get(instance, methodName) as object, keys);
  },
});

/**
 * False for an accessor, which the scheduler ignores. Also false for a property of the instance, unless that is the
 * bound method: the scheduler would call it on every instance, without a claim.
 */
export function isSchedulable(instance: object, methodName: string): boolean {
  const { owner } = declaredMethods(Reflect.getPrototypeOf(instance)).find(
    ({ name }) => name === methodName,
  )!;
  const declared: unknown = Reflect.getOwnPropertyDescriptor(owner, methodName)?.value;
  const method: unknown = Reflect.get(instance, methodName);
  if (typeof declared !== 'function' || typeof method !== 'function') return false;
  return !Object.hasOwn(instance, methodName) || method.name === `bound ${declared.name}`;
}

/** The time zone of the job, in the notation of the package cron. */
export function zoneOf({ timeZone, utcOffset }: CronOptions): string {
  if (timeZone !== undefined) return timeZone;
  if (utcOffset === undefined) return machineZone();
  const minutes = Math.abs(utcOffset);
  const [hh, mm] = [Math.trunc(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, '0'));
  return `UTC${utcOffset < 0 ? '-' : '+'}${hh}:${mm}`;
}
