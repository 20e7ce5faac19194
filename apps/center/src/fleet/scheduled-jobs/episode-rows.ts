import { createHash } from 'node:crypto';
import { type JobEvent, type JobProblemKind } from '@conclave/center-api';
import { type Place, rowVersion, type Scope, scopePrefix, scopesRoot } from '@conclave/config-model';

/** Its keys continue with `<env>/<app>/`, as those of scopes do. App tokens cannot write them. */
export const episodesRoot = '/conclave/job-episodes/';

/** What the center has reported about one job. A job that never had a problem has none. */
export interface JobMark {
  /** The problems reported in the open episode. Empty between episodes. */
  readonly kinds: readonly JobProblemKind[];
  /** When the last of them was reported. */
  readonly at: number;
  /** The start times of the failed, lost and missed entries that earlier episodes have covered. */
  readonly covered: readonly number[];
}

/** The events of one scope. Every commit of the monitor compares and writes it. */
export interface ScopeLog {
  /** Each event moves this time forward, which limits their rate. */
  readonly busyUntil: number;
  /** Oldest first. */
  readonly events: readonly JobEvent[];
}

interface EpisodeRow<T> {
  readonly version: number;
  encode(value: T): string;
  /** Undefined for a malformed row or a newer format. */
  decode(text: string): T | undefined;
  /** What the purge of its app or environment does. */
  readonly purge: 'deletes';
  /** What a snapshot restore does. A problem that still exists afterwards may be reported again. */
  readonly restore: 'reverts';
}

function episodeRow<T extends object>(isValid: (row: T) => boolean): EpisodeRow<T> {
  return {
    version: rowVersion,
    encode: (value) => JSON.stringify({ version: rowVersion, ...value }),
    decode: (text) => {
      try {
        const { version, ...row } = JSON.parse(text) as { readonly version: unknown };
        return version === rowVersion && isValid(row as T) ? (row as T) : undefined;
      } catch {
        return undefined;
      }
    },
    purge: 'deletes',
    restore: 'reverts',
  };
}

/** The center's own rows about scheduled jobs. */
export const episodeRows = {
  log: {
    key: (scope: Scope): string => `${episodesPrefix(scope)}log`,
    ...episodeRow<ScopeLog>(
      ({ busyUntil, events }) =>
        Number.isFinite(busyUntil) && events.every(({ at, names }) => at >= 0 && Array.isArray(names)),
    ),
  },
  /** It is deleted with the job's record. */
  mark: {
    key: (scope: Scope, name: string): string => `${episodesPrefix(scope)}marks/${digest(name)}`,
    ...episodeRow<JobMark>(
      ({ kinds, at, covered }) => Array.isArray(kinds) && Number.isFinite(at) && Array.isArray(covered),
    ),
  },
} as const;

/** No environment has the segment `_global`, because a leading underscore is escaped. */
export function episodesPrefix(scope: Scope): string {
  const prefix = scopePrefix(scope);
  const path = scope.kind === 'global' ? `_global/${digest(prefix)}/` : prefix.slice(scopesRoot.length);
  return episodesRoot + path;
}

export function placeOf(scope: Scope): Pick<Place, 'env' | 'app'> {
  if (scope.kind === 'global') return {};
  return scope.kind === 'app' ? { env: scope.env, app: scope.app } : { env: scope.env };
}

/** A name as events and audit entries have it: bounded, and with the key prefix of a global one. */
export function eventName(scope: Scope, name: string): string {
  const prefix = scope.kind === 'global' ? scopePrefix(scope) : '';
  return [...(prefix + name).slice(0, 400)].slice(0, 200).join('');
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 32);
}
