import { type RolloutVariable } from './app/variables.js';

/** What else happens while a harmless value is rolled out. */
export type Disturbance = 'deployment' | 'database outage';

export interface RolloutValue {
  readonly key: RolloutVariable;
  /** For `TRANSLATOR_URL`, only the path, because the translator's port changes with each run. */
  readonly value: string;
  /** Set when every request to some route gets a 5xx response other than 503. Other wrong values reject or slow requests. */
  readonly causesServerErrors?: true;
  readonly during?: Disturbance | undefined;
}

/** Each wrong value passes the application's validation and its health check. */
const values = {
  'wrong-audience': { key: 'JWT_AUDIENCE', value: 'shop-staging' },
  'wrong-body-limit': { key: 'BODY_LIMIT', value: '100' },
  'wrong-upstream': { key: 'TRANSLATOR_URL', value: '/v1', causesServerErrors: true },
  'wrong-pool-size': { key: 'DB_POOL_SIZE', value: '1' },
  'wrong-pattern': { key: 'SPAM_PATTERN', value: String.raw`casino|lottery|(\w+\s?)+\.biz` },
  'wrong-timeout': { key: 'TRANSLATOR_TIMEOUT_MS', value: '10', causesServerErrors: true },
  'wrong-rate-limit': { key: 'RATE_LIMIT_PER_MINUTE', value: '100' },
  'wrong-language': { key: 'SEARCH_LANGUAGE', value: 'en', causesServerErrors: true },
  'wrong-page-size': { key: 'NOTES_PAGE_SIZE', value: '-1', causesServerErrors: true },
  'wrong-maintenance': { key: 'MAINTENANCE', value: 'true' },

  'good-body-limit': { key: 'BODY_LIMIT', value: '1mb' },
  'good-pool-size': { key: 'DB_POOL_SIZE', value: '15' },
  'good-pattern': { key: 'SPAM_PATTERN', value: String.raw`casino|lottery|\w\.biz` },
  'good-language': { key: 'SEARCH_LANGUAGE', value: 'simple' },
  'good-lower-rate-limit': { key: 'RATE_LIMIT_PER_MINUTE', value: '3000' },
  'good-upstream': { key: 'TRANSLATOR_URL', value: '/v3', during: 'deployment' },
  'good-page-size': { key: 'NOTES_PAGE_SIZE', value: '30', during: 'deployment' },
  'good-timeout': { key: 'TRANSLATOR_TIMEOUT_MS', value: '10000', during: 'database outage' },
  'good-retention': { key: 'NOTES_RETENTION_DAYS', value: '60', during: 'database outage' },
  'good-higher-rate-limit': { key: 'RATE_LIMIT_PER_MINUTE', value: '12000', during: 'database outage' },
} as const;

export type RolloutKind = keyof typeof values;
/** Gives the same value to all pods at once. */
export type DirectKind = `direct-${RolloutKind}`;
export type ValueKind = RolloutKind | DirectKind;

export const rolloutValues: Readonly<Record<RolloutKind, RolloutValue>> = values;
export const rolloutKinds = Object.keys(values) as readonly RolloutKind[];
export const directKinds = rolloutKinds.map((kind): DirectKind => `direct-${kind}`);

export function isRolloutKind(kind: string): kind is RolloutKind {
  return Object.hasOwn(values, kind);
}

export function isValueKind(kind: string): kind is ValueKind {
  return isRolloutKind(kind) || directKinds.some((each) => each === kind);
}

export function rolloutKindOf(kind: ValueKind): RolloutKind {
  return kind.replace(/^direct-/, '') as RolloutKind;
}
