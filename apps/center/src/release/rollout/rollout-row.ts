import {
  type ChangedValue,
  type PromoteRollout,
  type RolloutHold,
  type RolloutJob,
  type RolloutPlan,
  type RolloutReason,
} from '@conclave/center-api';
import {
  type Actor,
  type ReleaseApproval,
  encodeSegment,
  grayKey,
  type NamespaceId,
  rolloutRulePrefix,
} from '@conclave/config-model';
import { frozenPrefixOf } from '../../platform/namespace/frozen-keys.js';
import { resultsPrefixOf } from '../../platform/namespace/rollout-results.js';
import { type StoredRequests } from '../../fleet/verdict/stored-requests.js';

/** Only active rollouts are stored here, because any key under this prefix starts every member's center. */
export const activeRoot = '/conclave/rollouts/';
const rowVersion = 1;

/** A selected instance. */
export interface Canary {
  readonly app: string;
  readonly instance: string;
  /** Identifies the process. */
  readonly startedAt?: number | undefined;
  /** True when its unannounced loss proves a crash: it belongs to the rollout's app. */
  readonly isTrusted: boolean;
  /** True when a shard can name it instead of the gray rule. */
  readonly readsShards?: true | undefined;
  /** True when it joined after a canary was replaced, until a bake completes. */
  readonly isReplacement?: true | undefined;
}

export interface StoredReason extends RolloutReason {
  /** The namespaces whose values `detail` can quote. */
  readonly sources?: readonly string[] | undefined;
}

/** The canaries of one build that have exited by themselves with 0, and are not known to be tasks. */
export interface UnexplainedExits {
  readonly build: string;
  readonly count: number;
  /** The longest. */
  readonly lifetimeMs: number;
}

/** The part of a rollout that changes. */
export interface RolloutProgress {
  readonly step: number;
  readonly cohort: readonly Canary[];
  /** A checkpoint. The driver has the exact time. */
  readonly bakedMs: number;
  /** The number of canaries that have left since the last completed bake, or since a user resumed the rollout. */
  readonly replacements: number;
  /** The number of those that were replacements themselves. */
  readonly stoppedReplacements?: number | undefined;
  /** The rollout's own apps to which they belonged. */
  readonly stoppedApps?: readonly string[] | undefined;
  /** Those that have exited with 0. */
  readonly unexplainedExits?: readonly UnexplainedExits[] | undefined;
  /** Default: the start of the rollout. */
  readonly stepBeganAt?: number;
  /** Identifies the releases with which the cohort has baked, in addition to the rollout's own. */
  readonly surroundings?: string | undefined;
  /** Set between the end of the bake time and the canaries' signs of life. */
  readonly isConfirming?: true | undefined;
  /** The apps that apply some of the changes only at a restart. */
  readonly restartApps?: readonly string[] | undefined;
  /** Narrows those apps to these kinds of processes. */
  readonly restartKinds?: readonly string[] | undefined;
  /** The builds that read none of the changed keys. */
  readonly unaffectedBuilds?: readonly string[] | undefined;
  /** Set once the last step has selected the leaders. */
  readonly hasLeaders?: true | undefined;
  readonly requests?: StoredRequests | undefined;
  readonly pause?: RolloutReason | undefined;
  readonly hold?: RolloutHold | undefined;
}

export interface RolloutDocument {
  readonly app: string;
  readonly namespace: string;
  /** The revision of the current release when the rollout started. */
  readonly seenCurrent: string;
  readonly release: string;
  readonly sha256: string;
  readonly paths: readonly string[];
  /** What an aborted rollout shows once the draft has lost it, without secret values. */
  readonly changes?: readonly ChangedValue[] | undefined;
}

export interface RolloutRow {
  readonly id: string;
  readonly env: string;
  readonly documents: readonly RolloutDocument[];
  readonly plan: Required<RolloutPlan>;
  readonly comment: string;
  readonly by: Actor;
  /** In a protected environment. The promotion's release records it. */
  readonly approval?: ReleaseApproval;
  /** Those of the start. They also apply to the promotion. */
  readonly overrides?: PromoteRollout;
  /** The author's reason why requests may fail. */
  readonly expectErrors?: string | undefined;
  /** The environment's `pauseOnWorseRequests` at the start. */
  readonly pausesOnRequests?: true | undefined;
  readonly startedAt: number;
  readonly progress: RolloutProgress;
  /** Set in the result, whose cohort is empty. */
  readonly end?: {
    readonly state: 'promoted' | 'aborted';
    readonly at: number;
    readonly selected: number;
    /** The user who promoted it. */
    readonly by?: string | undefined;
    readonly reason?: StoredReason;
    readonly jobs?: readonly RolloutJob[];
  };
}

/** A row with the revision that a change must compare. */
export interface StoredRollout {
  readonly row: RolloutRow;
  readonly revision: bigint;
}

type RolloutName = Pick<RolloutRow, 'env' | 'id'>;

export function activeKey({ env, id }: RolloutName): string {
  return `${activeRoot}${encodeSegment(env, 'env')}/${id}`;
}

export function endedKey({ env, id }: RolloutName): string {
  return resultsPrefixOf(env) + id;
}

/** The prefix of the drafts that a rollout has taken. Each key ends with the document's index. */
export function frozenPrefix({ env, id }: RolloutName): string {
  return `${frozenPrefixOf(env)}${id}/`;
}

/** Ids begin with this, so they sort by start time. */
export function idPrefixAt(at: number): string {
  return Math.max(0, Math.floor(at / 1_000))
    .toString(36)
    .padStart(7, '0');
}

export function namespacesOf({ env, documents }: RolloutRow): readonly NamespaceId[] {
  return documents.map(({ app, namespace }) => ({ env, app, namespace }));
}

export function grayKeysOf(row: RolloutRow): readonly string[] {
  return namespacesOf(row).map((id) => grayKey(id, rolloutRulePrefix + row.id));
}

export function encodeRollout(row: RolloutRow): string {
  return JSON.stringify({ version: rowVersion, ...row });
}

/** Returns undefined for a row of a later version or of another writer, which this center leaves alone. */
export function decodeRollout(text: string): RolloutRow | undefined {
  try {
    const { version, ...row } = JSON.parse(text) as RolloutRow & { readonly version: unknown };
    const lists = [row.documents, row.plan.steps, row.progress.cohort];
    return version === rowVersion && lists.every(Array.isArray) ? row : undefined;
  } catch {
    return undefined;
  }
}
