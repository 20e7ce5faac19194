import { type EnvPolicy } from '@conclave/center-api';
import { encodeSegment } from '@conclave/config-model';

export const policyRoot = '/conclave/policies/';

/** It is stored separately from the environment's row. */
export function policyKey(env: string): string {
  return `${policyRoot}${encodeSegment(env, 'env')}/release`;
}

export function encodeEnvPolicy(policy: Partial<EnvPolicy>): string {
  return JSON.stringify({ version: 1, ...policy });
}

/** Keeps the fields that a later version has added. An unreadable row has no defaults, and blocks no release. */
export function decodeEnvPolicy(text = '{}'): EnvPolicy {
  try {
    const row = JSON.parse(text) as Partial<EnvPolicy>;
    return {
      ...row,
      rollbackOnFailure: row.rollbackOnFailure === true,
      pauseOnWorseRequests: row.pauseOnWorseRequests === true,
    };
  } catch {
    return { rollbackOnFailure: false, pauseOnWorseRequests: false };
  }
}
