import {
  chooseGray,
  ConfigModelError,
  type CurrentRow,
  decodeCurrent,
  decodeGray,
  type DocumentHead,
  formatRef,
  type GrayRow,
  parseKey,
  rolloutOfRule,
} from '@conclave/config-model';
import { Buffer } from 'node:buffer';
import { type Revision } from '../../base/entry.js';
import { type ReaderTraits } from '../model/config-options.js';

/** A row of a namespace, as stored. */
export interface StoredRow {
  readonly key: string;
  readonly value: Uint8Array;
  readonly modRevision: Revision;
}
export type StoredRows = ReadonlyMap<string, StoredRow>;

/** The release that applies to this instance. */
export interface ReleaseChoice {
  readonly head: DocumentHead;
  /** The name of the gray rule; undefined for the normal release. */
  readonly gray: string | undefined;
  /** True for a draft that is only tried on this instance. */
  readonly isTrial: boolean;
  /** The revision of the row that selected the release. */
  readonly modRevision: Revision;
}

/** The result of evaluating the rows. */
export interface Choice {
  /** Undefined when nothing is released. */
  readonly chosen: ReleaseChoice | undefined;
  /** Gray rules that this version of the SDK cannot read. They match no instance. */
  readonly unreadable: readonly string[];
}

/**
 * Chooses between the current release and the gray ones, by the traits of this instance.
 *
 * @param isInShard true for the row of a rule whose shards list this instance.
 * @throws ConfigModelError when the current release cannot be read and no gray rule matches.
 */
export function chooseRelease(
  rows: StoredRows,
  traits: ReaderTraits,
  isInShard?: (row: StoredRow) => boolean,
): Choice {
  const rules = new Map<string, GrayRow>();
  const unreadable: string[] = [];
  let current: StoredRow | undefined;
  const places = new Map<string, Revision>();
  for (const row of rows.values()) {
    const key = parseKey(row.key);
    if (key?.kind === 'current') current = row;
    if (key?.kind !== 'gray' || traits.ignoresGray) continue;
    try {
      const gray = grayOf(row, key.rule);
      rules.set(key.rule, isInShard?.(row) ? { ...gray, match: { instances: [traits.instanceId] } } : gray);
      places.set(key.rule, row.modRevision);
    } catch (error) {
      if (!(error instanceof ConfigModelError)) throw error;
      unreadable.push(error.message);
    }
  }
  const gray = chooseGray(rules, traits);
  if (gray !== undefined) {
    const modRevision = places.get(gray.rule) ?? 0n;
    const isTrial = gray.row.trial !== undefined;
    return { chosen: { head: gray.row, gray: gray.rule, isTrial, modRevision }, unreadable };
  }
  if (current === undefined) return { chosen: undefined, unreadable };
  const head = currentOf(current);
  const { modRevision } = current;
  return { chosen: { head, gray: undefined, isTrial: false, modRevision }, unreadable };
}

/** A rollout's gray rule that does not list all of its canaries. */
export interface ShardedRule {
  readonly row: StoredRow;
  readonly rollout: string;
  readonly shards: number;
}

/** Undefined for any other row, and for one that cannot be read. */
export function shardedRuleOf(row: StoredRow): ShardedRule | undefined {
  if (!row.key.includes('/gray/')) return undefined;
  try {
    const key = parseKey(row.key);
    if (key?.kind !== 'gray') return undefined;
    const rollout = rolloutOfRule(key.rule);
    const shards = grayOf(row, key.rule).cohort?.shards;
    return rollout === undefined || shards === undefined ? undefined : { row, rollout, shards };
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

/** The namespaces that were released together with this row; empty when the row cannot be read. */
export function groupOf(row: StoredRow): readonly string[] {
  return headOf(row)?.group.map(formatRef) ?? [];
}

/** The namespaces that the release of this row extends; empty when the row cannot be read. */
export function basesOf(row: StoredRow): readonly string[] {
  return headOf(row)?.extends.map(formatRef) ?? [];
}

export function isTrialRow(row: StoredRow): boolean {
  const head = headOf(row);
  return head !== undefined && 'trial' in head && head.trial !== undefined;
}

function headOf(row: StoredRow): CurrentRow | GrayRow | undefined {
  try {
    const key = parseKey(row.key);
    return key?.kind === 'current'
      ? currentOf(row)
      : key?.kind === 'gray'
        ? grayOf(row, key.rule)
        : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

// Every change of a namespace evaluates all its rows, and the rule of a rollout can list thousands of instances.
const currentRows = new WeakMap<StoredRow, CurrentRow>();
const grayRows = new WeakMap<StoredRow, GrayRow>();

function currentOf(row: StoredRow): CurrentRow {
  if (!currentRows.has(row)) currentRows.set(row, decodeCurrent(textOf(row.value)));
  return currentRows.get(row)!;
}

function grayOf(row: StoredRow, rule: string): GrayRow {
  if (!grayRows.has(row)) grayRows.set(row, decodeGray(textOf(row.value), rule));
  return grayRows.get(row)!;
}

export function textOf(value: Uint8Array): string {
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('utf8');
}
