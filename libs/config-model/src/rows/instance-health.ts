import { type ConfigValue, isTree } from '../value.js';

const states = ['healthy', 'unknown', 'failing', 'unhealthy'] as const;
const jobNameMax = 300;

/** The result of an application's health checks. A change handler that has failed makes it `unhealthy` too. */
export interface InstanceHealth {
  /**
   * `unknown`: not checked since the instance started or applied a rollout. With a reason, its start is late.
   * `failing`: the last check failed. `unhealthy`: several consecutive checks failed.
   */
  readonly state: (typeof states)[number];
  readonly reason?: string;
  /** The scheduled job whose failure is the reason. */
  readonly job?: string;
}

/** One failed check is enough. */
export function isFailing(health: InstanceHealth | undefined): boolean {
  return health?.state === 'failing' || health?.state === 'unhealthy';
}

/** A state from a later version reads as `unknown`. */
export function healthOf(value: ConfigValue | undefined): { readonly health?: InstanceHealth } {
  if (value === undefined || !isTree(value)) return {};
  const { reason } = value;
  const state = states.find((known) => known === value['state']) ?? 'unknown';
  if (typeof reason !== 'string') return { health: { state } };
  const job = typeof value['job'] === 'string' ? value['job'].slice(0, jobNameMax) : undefined;
  return { health: { state, reason, ...(job !== undefined && { job }) } };
}

/** What `conclave run` waits for when a start is late. It reports that as the reason of an `unknown` health. */
export const lateStartReasons = {
  unmarked:
    'the start is late: the application has not finished its NestJS bootstrap or called markUp(); check its log, and if it hangs, roll back or release corrected values',
  silent:
    'the start is late: the command has neither listened nor reported its start, as it did before; check its log, and if it hangs, roll back or release corrected values',
} as const;

export function lateStartOf(health: InstanceHealth | undefined): string | undefined {
  return health?.state === 'unknown' ? health.reason : undefined;
}
