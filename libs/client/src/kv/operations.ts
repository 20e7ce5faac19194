import { type LeaseId, type Revision } from '../base/entry.js';
import { checkOptionNames, namesOf, type Names } from '../base/unknown-options.js';
import { type Key, type RangeSelection, type Value } from '../base/key-range.js';
import { type TxnBuilder } from './txn.js';

export interface ReadOptions {
  /** Reads at this revision; default: the newest one. Compacted revisions cannot be read. */
  readonly revision?: Revision;
  /**
   * If false (the default), the read is linearizable: it includes every write that was acknowledged before the call. If
   * true, the connected member responds from its local state, which may be stale.
   */
  readonly serializable?: boolean;
}

export interface RangeOptions extends ReadOptions, RangeSelection {
  /** The maximum number of entries; default: no limit. */
  readonly limit?: number;
  /** Default: by key, ascending. */
  readonly sort?: {
    readonly by: 'key' | 'version' | 'create' | 'mod' | 'value';
    readonly order: 'ascend' | 'descend';
  };
  /** Returns the entries without their values. */
  readonly keysOnly?: boolean;
  /** Returns only the number of entries. */
  readonly countOnly?: boolean;
  readonly minModRevision?: Revision;
  readonly maxModRevision?: Revision;
  readonly minCreateRevision?: Revision;
  readonly maxCreateRevision?: Revision;
}

export interface PutOptions {
  /** Attaches the key to this lease. By default, a put detaches the key from its lease. */
  readonly lease?: LeaseId;
  /** Keeps the current lease of the key, which must exist. */
  readonly keepLease?: boolean;
  /**
   * Keeps the current value of the key, which must exist, and changes only its lease. The given value must be
   * empty.
   */
  readonly keepValue?: boolean;
  /** Returns the entry before this put. */
  readonly prevKv?: boolean;
}

export interface DeleteOptions extends RangeSelection {
  /** Returns the deleted entries. */
  readonly prevKv?: boolean;
}

export const selectionNames = namesOf<RangeSelection>()({ prefix: true, rangeEnd: true });
export const readNames = namesOf<ReadOptions>()({ revision: true, serializable: true });
export const rangeNames = namesOf<RangeOptions>()({
  ...readNames,
  ...selectionNames,
  limit: true,
  keysOnly: true,
  countOnly: true,
  minModRevision: true,
  maxModRevision: true,
  minCreateRevision: true,
  maxCreateRevision: true,
  sort: { by: true, order: true },
});
export const putNames = namesOf<PutOptions>()({
  lease: true,
  keepLease: true,
  keepValue: true,
  prevKv: true,
});
export const deleteNames = namesOf<DeleteOptions>()({ ...selectionNames, prevKv: true });

function checked<O>(place: string, options: O, names: Names): O {
  checkOptionNames(place, options, names);
  return options;
}

/** One operation of a transaction, as plain data. {@link op} creates it. */
export type Operation =
  | { readonly kind: 'range'; readonly key: Key; readonly options: RangeOptions }
  | { readonly kind: 'put'; readonly key: Key; readonly value: Value; readonly options: PutOptions }
  | { readonly kind: 'delete'; readonly key: Key; readonly options: DeleteOptions }
  | { readonly kind: 'txn'; readonly txn: TxnBuilder };

/** Creates the operations of a transaction. */
export const op = {
  get: (key: Key, options: ReadOptions = {}): Operation => ({
    kind: 'range',
    key,
    options: checked('op.get()', options, readNames),
  }),
  range: (key: Key, options: RangeOptions = {}): Operation => ({
    kind: 'range',
    key,
    options: checked('op.range()', options, rangeNames),
  }),
  put: (key: Key, value: Value, options: PutOptions = {}): Operation => ({
    kind: 'put',
    key,
    value,
    options: checked('op.put()', options, putNames),
  }),
  delete: (key: Key, options: DeleteOptions = {}): Operation => ({
    kind: 'delete',
    key,
    options: checked('op.delete()', options, deleteNames),
  }),
  /** A nested transaction. Its conditions are checked against the state before the whole transaction. */
  txn: (txn: TxnBuilder): Operation => ({ kind: 'txn', txn }),
} as const;

export type Relation = '=' | '!=' | '<' | '>';

/** One condition of a transaction, as plain data. {@link compare} creates it. */
export type Comparison = {
  readonly key: Key;
  readonly selection: RangeSelection;
  readonly relation: Relation;
} & (
  | { readonly target: 'version' | 'create' | 'mod' | 'lease'; readonly operand: bigint }
  | { readonly target: 'value'; readonly operand: Value }
);

/** The left-hand side of a condition. Its methods add the right-hand side. */
export class Comparand<T> {
  constructor(private readonly build: (relation: Relation, operand: T) => Comparison) {}

  equals(operand: T): Comparison {
    return this.build('=', operand);
  }
  notEquals(operand: T): Comparison {
    return this.build('!=', operand);
  }
  lessThan(operand: T): Comparison {
    return this.build('<', operand);
  }
  greaterThan(operand: T): Comparison {
    return this.build('>', operand);
  }
}

function numeric(target: 'version' | 'create' | 'mod' | 'lease', key: Key, selection: RangeSelection) {
  return new Comparand<bigint>((relation, operand) => ({ key, selection, relation, target, operand }));
}

/**
 * Creates the conditions of a transaction. All of them must hold for the state before the transaction. With a range
 * selection, every key in the range must satisfy the condition. For a missing key, the version, revisions and lease
 * compare as 0n, and a condition on the value never holds.
 */
export const compare = {
  version: (key: Key, selection: RangeSelection = {}) =>
    numeric('version', key, checked('compare.version()', selection, selectionNames)),
  createRevision: (key: Key, selection: RangeSelection = {}) =>
    numeric('create', key, checked('compare.createRevision()', selection, selectionNames)),
  modRevision: (key: Key, selection: RangeSelection = {}) =>
    numeric('mod', key, checked('compare.modRevision()', selection, selectionNames)),
  lease: (key: Key, selection: RangeSelection = {}) =>
    numeric('lease', key, checked('compare.lease()', selection, selectionNames)),
  value: (key: Key, selection: RangeSelection = {}) => {
    checked('compare.value()', selection, selectionNames);
    return new Comparand<Value>((relation, operand) => ({
      key,
      selection,
      relation,
      target: 'value',
      operand,
    }));
  },
  exists: (key: Key): Comparison => numeric('create', key, {}).greaterThan(0n),
  /** Holds when the key does not exist; with a range selection, when no key of the range does. */
  missing: (key: Key, selection: RangeSelection = {}): Comparison =>
    numeric('create', key, checked('compare.missing()', selection, selectionNames)).equals(0n),
} as const;
