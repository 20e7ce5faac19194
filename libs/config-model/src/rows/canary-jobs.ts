import { type ConfigValue, isList, isTree } from '../value.js';

const states = ['not-run', 'succeeded', 'failed'] as const;

/** A scheduled job on an instance that has a gray release. `failed`: at least one run with those values has. */
export interface CanaryJob {
  readonly name: string;
  readonly state: (typeof states)[number];
}

export const canaryJobsMax = 200;

export function canaryJobsOf(value: ConfigValue = null): { readonly jobs?: readonly CanaryJob[] } {
  if (!isList(value)) return {};
  const jobs = value
    .slice(0, canaryJobsMax)
    .filter(isTree)
    .flatMap(({ name, state: given }) => {
      const state = states.find((known) => known === given);
      return typeof name === 'string' && state !== undefined ? { name: name.slice(0, 200), state } : [];
    });
  return { jobs };
}
