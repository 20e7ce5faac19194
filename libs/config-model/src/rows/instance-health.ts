import { type ConfigValue, isTree } from '../value.js';

const states = ['healthy', 'unknown', 'failing', 'unhealthy'] as const;
const jobNameMax = 300;

/** The result of an application's health checks. A change handler that has failed makes it `unhealthy` too. */
export interface InstanceHealth {
  /**
   * `unknown`: not checked since the instance started or applied a rollout. `failing`: the last check failed.
   * `unhealthy`: several consecutive checks failed.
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
