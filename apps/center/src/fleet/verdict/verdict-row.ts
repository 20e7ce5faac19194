import {
  type AutomaticRollback,
  type Evidence,
  type Int64,
  type LaterFailure,
  type NumberedRelease,
  type Verdict,
  type VerdictDocument,
} from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { type Actor, encodeSegment, formatRef, parseRef } from '@conclave/config-model';
import { type StoredFinding, type StoredPast, type StoredRequests } from './stored-requests.js';

/**
 * A row moves from the first root to the second when it is concluded. Centers watch only the first, where a copy stays
 * during a follow-up and a restart watch.
 */
export const openVerdictRoot = '/conclave/open-verdicts/';
export const verdictRoot = '/conclave/verdicts/';

export interface StoredEvidence extends Evidence {
  /** The namespaces whose values `reason` can quote. */
  readonly sources?: readonly string[] | undefined;
}

export interface StoredDocument extends VerdictDocument {
  readonly evidence: readonly StoredEvidence[];
  /** The release that it has replaced; "0" for none. */
  readonly previous: Int64;
  readonly previousAt?: number | undefined;
}

/** In observed time. */
export interface Deadline {
  readonly endsAtMs: number;
  /** The greatest number of instances that have passed, and when it last rose. */
  readonly passed: number;
  readonly advancedAtMs: number;
}

/** In observed time. */
export interface StoredBake {
  readonly ms: number;
  readonly beganAtMs: number;
  readonly isRestarted?: true;
}

/** A process that has died with the previous release. */
export interface EarlierDeath {
  readonly app: string;
  readonly instance: string;
  /** The time until the release. */
  readonly ageMs: number;
  readonly wasUp: boolean;
  readonly build?: string | undefined;
  readonly startedAt?: number | undefined;
}

export interface StoredLaterFailure {
  readonly at: number;
  readonly evidence: readonly StoredEvidence[];
  readonly findings: readonly StoredFinding[];
  /** Those that the harmed apps read, as `app/namespace`. */
  readonly namespaces: readonly string[];
  readonly firstRun?: LaterFailure['firstRun'];
}

/** The processes of one app and script that keep an earlier value until they restart. */
export interface RestartGroup {
  readonly app: string;
  /** Absent if the processes report none. Any new process of the app is then their successor. */
  readonly script?: string | undefined;
  /** Set when short-lived processes had this script too, as a cron job that only adds a flag does. */
  readonly runsTasks?: true | undefined;
  /** Those that have such a value, as `app/namespace`. */
  readonly namespaces: readonly string[];
}

export interface StoredRestartWatch {
  /** Those whose successors have not run the release for a minute yet. */
  readonly groups: readonly RestartGroup[];
  /** With the script in place of the build. */
  readonly pasts: readonly StoredPast[];
  readonly changedCalls?: StoredRequests['changedCalls'];
  readonly startedWith: readonly NumberedRelease[];
  /** Set once the verdict and its follow-up have ended. */
  readonly hasBegun?: true | undefined;
}

/** One row for all namespaces of a release. An open row's create revision is that of the release. */
export interface VerdictRow extends Omit<Verdict, 'rollback' | 'bake' | 'work' | 'laterFailure'> {
  readonly documents: readonly StoredDocument[];
  readonly by: Actor;
  readonly releasedAt: number;
  /** That of the release, from the first checkpoint on. */
  readonly revision?: Int64 | undefined;
  /** Set when only this app's instances read the namespaces. */
  readonly onlyApp?: string | undefined;
  /** Set once the store may have been restored since the release. */
  readonly isHistoryLost?: true | undefined;
  readonly deadline: Deadline;
  readonly bake?: StoredBake | undefined;
  readonly requests?: StoredRequests | undefined;
  readonly earlierDeaths?: readonly EarlierDeath[] | undefined;
  /** The builds of its own apps that have finished a task with the previous release, in the minute before this one. */
  readonly taskBuilds?: readonly { readonly app: string; readonly build: string | undefined }[] | undefined;
  /** The sampled instances that did not respond just before the release. */
  readonly silent?: readonly string[] | undefined;
  readonly laterFailure?: StoredLaterFailure | undefined;
  /** Only in an open row. */
  readonly restartWatch?: StoredRestartWatch | undefined;
  /** The instances of the release's own apps that had failed with the previous release. */
  readonly failedBefore?: number | undefined;
  /** Those, and the ones that were failing for another reason. */
  readonly failingBefore?: number | undefined;
  readonly rollback?: Omit<AutomaticRollback, 'revision'> | undefined;
}

export interface StoredVerdict {
  readonly row: VerdictRow;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
}

/** The key below either root. It names the release's first namespace, so the row is pruned and purged with that. */
export function verdictPath(env: string, numbers: ReadonlyMap<string, bigint>): string {
  const [first = ''] = [...numbers.keys()].sort();
  return `${encodeSegment(env, 'env')}/${first}/${String(numbers.get(first)).padStart(20, '0')}`;
}

export function numbersOf({ documents }: Pick<VerdictRow, 'documents'>): ReadonlyMap<string, bigint> {
  return new Map(documents.map((document) => [formatRef(document), BigInt(document.release)]));
}

export function encodeVerdictRow(row: VerdictRow): string {
  return JSON.stringify({ version: 1, verdict: row });
}

/** The open row of a concluded verdict, during its follow-up. */
export function encodeFollowUp(row: VerdictRow): string {
  return JSON.stringify({ version: 2, verdict: row });
}

/** The open row of a concluded verdict, during its restart watch. */
export function encodeRestartWatch(row: VerdictRow, watch: StoredRestartWatch): string {
  return JSON.stringify({ version: 3, verdict: { ...row, restartWatch: { ...watch, hasBegun: true } } });
}

/** What a driver does with an open row. */
export function phaseOf({ state, restartWatch }: VerdictRow): 'pending' | 'follow-up' | 'restart' {
  if (state === 'pending') return 'pending';
  return restartWatch?.hasBegun === true ? 'restart' : 'follow-up';
}

/** Undefined for a row that this version cannot read. */
export function decodeVerdictRow(text: string): VerdictRow | undefined {
  try {
    const { version, verdict } = JSON.parse(text) as { version: unknown; verdict: VerdictRow };
    const names = [...numbersOf(verdict).keys()].map(parseRef);
    return (version === 1 || version === 2 || version === 3) && names.length > 0 ? verdict : undefined;
  } catch {
    return undefined;
  }
}
