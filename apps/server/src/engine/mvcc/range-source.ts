import { ProtocolError } from '@conclave/protocol';
import { type HotKeys } from './hot-keys.js';
import { type KeyPages } from './key-pages.js';
import { type PageReader } from './page-reader.js';
import { type ReadView } from './read-view.js';

/** The source of a range: the store, its write transaction, or the store as it was at one moment. */
export interface RangeSource {
  readonly view: ReadView;
  readonly pages: KeyPages;
  readonly hotKeys: HotKeys;
  readonly reader: PageReader;
  readonly currentRevision: number;
  readonly compactRevision: number;
  /** Set for the write transaction, whose ranges run on every member. */
  readonly isWriting?: true;
}

/** A store whose current revision stays, so that several ranges see one state. Compactions go on. */
export class PinnedSource implements RangeSource {
  readonly view: ReadView;
  readonly pages: KeyPages;
  readonly hotKeys: HotKeys;
  readonly reader: PageReader;
  readonly currentRevision: number;

  constructor(private readonly store: RangeSource) {
    this.view = store.view;
    this.pages = store.pages;
    this.hotKeys = store.hotKeys;
    this.reader = store.reader;
    this.currentRevision = store.currentRevision;
  }

  get compactRevision(): number {
    return this.store.compactRevision;
  }
}

/**
 * The revision to read for a request; 0 or less means the current one. @throws ProtocolError `Compacted`,
 * `FutureRev`
 */
export function checkedRevision(source: RangeSource, revision: number): number {
  const { currentRevision } = source;
  if (revision > currentRevision) throw ProtocolError.of('FutureRev');
  const effective = revision <= 0 ? currentRevision : revision;
  if (effective < source.compactRevision) throw ProtocolError.of('Compacted');
  return effective;
}
