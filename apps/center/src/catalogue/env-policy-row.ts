import { type EnvPolicy } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { decodeEnv, encodeSegment, envKey } from '@conclave/config-model';

export const policyRoot = '/conclave/policies/';

/** Version 0.6.0 writes `false` for a setting that no user has chosen, so an opt-out has its own field. */
interface PolicyRow extends Partial<EnvPolicy> {
  readonly rollbackOptOut?: true | undefined;
  readonly pauseOptOut?: true | undefined;
}

/** The two rows from which an environment's policy follows. */
export interface StoredPolicy {
  readonly row: PolicyRow;
  readonly revision: bigint;
  readonly isProduction: boolean;
}

/** It is stored separately from the environment's row. */
export function policyKey(env: string): string {
  return `${policyRoot}${encodeSegment(env, 'env')}/release`;
}

export async function readStoredPolicy(
  { kv }: Pick<ConclaveClient, 'kv'>,
  env: string,
): Promise<StoredPolicy> {
  const [policy, declared] = await Promise.all([kv.get(policyKey(env)), kv.get(envKey(env))]);
  return {
    row: decodePolicyRow(policy?.text),
    revision: policy?.modRevision ?? 0n,
    isProduction: declared !== null && decodeEnv(declared.text).production,
  };
}

/** The effective settings. Rollouts pause everywhere, and production rolls back, unless a user has opted out. */
export function envPolicyOf({ row, isProduction }: StoredPolicy): EnvPolicy {
  return {
    rollbackOnFailure: row.rollbackOnFailure === true || (isProduction && row.rollbackOptOut !== true),
    pauseOnWorseRequests: row.pauseOnWorseRequests === true || row.pauseOptOut !== true,
  };
}

/** Keeps the other setting, and the fields that a later version has added. */
export function withSetting(stored: StoredPolicy, name: keyof EnvPolicy, isOn: boolean): StoredPolicy {
  // A rollback that was turned off in staging must not leave it unprotected once it is marked as production.
  const optOut =
    name === 'rollbackOnFailure'
      ? { rollbackOptOut: (!isOn && stored.isProduction) || undefined }
      : { pauseOptOut: !isOn || undefined };
  return { ...stored, row: { ...stored.row, [name]: isOn, ...optOut } };
}

export function encodePolicyRow(row: PolicyRow): string {
  return JSON.stringify({ version: 1, ...row });
}

/** An unreadable row is no opt-out, and blocks no release. */
function decodePolicyRow(text = '{}'): PolicyRow {
  try {
    const row: unknown = JSON.parse(text);
    return typeof row === 'object' && row !== null ? row : {};
  } catch {
    return {};
  }
}
