import { type ByteString } from '../backend/backend.js';
import { type StoredKeyValue } from './key-value.js';
import { entryBytes, KvBlock } from './kv-block.js';
import { type KvParts } from './kv-parts.js';
import { type PageRows } from './page-rows.js';
import { type ReadView } from './read-view.js';

/** The heap that a page's objects, arrays and index entries use. `key-pages.spec.ts` compares these with V8's figures. */
const pageOverheadBytes = 1_900;
const rowOverheadBytes = 48;
const stringOverheadBytes = 24;
/** A page reads no further value when it has so many bytes of them, and it is kept without them then. */
const valueBytesMax = 512 * 1024;

/**
 * The keys that lie between `from` and `to` and exist at some revision, in order. Their KeyValues without values are
 * always here. Those with values are read when a range wants them, and then kept: neighbours, from one row on.
 *
 * Invariant: the page says what the store has between `from` and `to` at every revision from `since` on, except for the
 * keys in `changed`.
 */
export class KeyPage {
  /** Keys that have changed since the page was made. */
  readonly changed: ByteString[] = [];
  /** The row of the first entry in `whole`. */
  private wholeFrom = 0;

  /**
   * @param to Undefined when the page has no upper bound.
   * @param since Infinity when a key has changed after the revision that was read.
   * @param whole The KeyValues with values, if they are known.
   */
  constructor(
    readonly from: ByteString,
    readonly to: ByteString | undefined,
    readonly since: number,
    readonly rows: PageRows,
    private whole?: KvBlock,
  ) {}

  get length(): number {
    return this.rows.length;
  }

  /** The memory that the page takes. */
  get bytes(): number {
    const values = this.whole?.buffer.length ?? 0;
    let strings = this.from.length + (this.to?.length ?? 0);
    for (const key of this.changed) strings += stringOverheadBytes + key.length;
    return (
      pageOverheadBytes + strings + this.length * rowOverheadBytes + this.rows.keys.buffer.length + values
    );
  }

  covers(key: ByteString): boolean {
    return key >= this.from && (this.to === undefined || key < this.to);
  }

  /** The first row whose key is not below `key`. */
  place(key: ByteString): number {
    let low = 0;
    let high = this.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.rows.keys.entry(middle).key < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The KeyValue of a row without its value. */
  metadata(row: number): StoredKeyValue {
    return this.rows.keys.entry(row);
  }

  /**
   * Adds the rows from `first` on with their values to a result. Returns the row behind them: `last`, or an earlier one
   * when the values are large. At least one row is added.
   */
  addValues(result: KvParts, view: ReadView, first: number, last: number): number {
    const whole = this.valuesFrom(first);
    let row = this.wholeFrom + whole.length;
    for (; row < last && whole.byteLength < valueBytesMax; row++) {
      this.read(view, row);
      const { bytes, keyValueStart, keyValueEnd } = view.row;
      const size = entryBytes(keyValueEnd - keyValueStart);
      // Neighbours often have values of about the same size.
      if (whole.length === 0) whole.reserve(size * Math.min(last - row, Math.ceil(valueBytesMax / size)));
      whole.append(bytes, keyValueStart, keyValueEnd);
    }
    const end = Math.min(row, last);
    result.add(whole, first - this.wholeFrom, end - this.wholeFrom);
    return end;
  }

  /** The KeyValues with values, if all of them are here. */
  get allValues(): KvBlock | undefined {
    return this.wholeFrom === 0 && this.whole?.length === this.length ? this.whole : undefined;
  }

  /** Adds one row with its value, if that is here. */
  addKnownValue(result: KvParts, row: number): boolean {
    const { whole, wholeFrom } = this;
    if (whole === undefined || row < wholeFrom || row >= wholeFrom + whole.length) return false;
    result.add(whole, row - wholeFrom, row - wholeFrom + 1);
    return true;
  }

  /** Reads the version of a row into `view.row`. */
  read(view: ReadView, row: number): void {
    view.read(this.rows.mods[row], this.rows.subs[row]);
  }

  /** Takes no more memory than it needs, and none for values when these are many. They are read again then. */
  trim(): void {
    if (this.whole !== undefined && this.whole.byteLength >= valueBytesMax) this.whole = undefined;
    this.rows.keys.trim();
    this.whole?.trim();
  }

  /** The known values, if they reach up to `row` and have room. Otherwise values are gathered anew from there on. */
  private valuesFrom(row: number): KvBlock {
    const { whole, wholeFrom } = this;
    const hasRoom = whole !== undefined && whole.byteLength < valueBytesMax;
    if (hasRoom && row >= wholeFrom && row <= wholeFrom + whole.length) return whole;
    this.wholeFrom = row;
    return (this.whole = new KvBlock());
  }
}
