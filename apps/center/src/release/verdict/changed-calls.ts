import { type EffectiveChange } from '@conclave/center-api';
import { otherCalls } from '@conclave/config-model';
import { type StoredPast } from '../../fleet/verdict/stored-requests.js';
import { isCall, isSum } from '../evidence/tally.js';

/** The calls in these baselines that are named by a config key. */
export function configuredCalls(pasts: readonly StoredPast[]): readonly string[] {
  const names = new Set(pasts.flatMap(({ routes }) => routes.map(([name]) => name)));
  return [...names].filter((name) => isCall(name) && !isSum(name) && name !== otherCalls);
}

/** The calls whose address changes. A call is named by its key, or under `conclave run` by that key's variable. */
export function changedCalls(
  calls: readonly string[],
  effective: readonly EffectiveChange[],
): readonly string[] {
  const keys = new Set(
    effective.flatMap(({ changes }) => changes.flatMap(({ path }) => addressKeysOf(path))),
  );
  return calls.filter((name) => keys.has(normalized(name.slice('call '.length))));
}

/** An item changes the address of its list, and `SMTP_PORT` changes that of `SMTP_HOST`. */
function addressKeysOf(path: string): readonly string[] {
  const key = normalized(path.replace(/\.\d+$/, ''));
  return [key, ...['host', 'hostname'].map((host) => key.replace(/port$/, host))];
}

function normalized(key: string): string {
  return key.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
}
