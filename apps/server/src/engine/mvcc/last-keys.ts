import { type KeyPage } from './key-page.js';

interface PagePart {
  readonly page: KeyPage;
  readonly first: number;
  readonly last: number;
}

/**
 * The last keys of a range, for descending order. The range is read in ascending order like any other, and what
 * cannot be among the last `limit` keys is dropped early.
 */
export class LastKeys {
  /** True when the limit dropped keys. */
  wasCut = false;
  private parts: PagePart[] = [];
  private rows = 0;

  constructor(private readonly limit: number) {}

  /** Adds rows `first` to `last - 1` of the next page. */
  add(page: KeyPage, first: number, last: number): void {
    this.parts.push({ page, first, last });
    this.rows += last - first;
    while (this.rows > this.limit) {
      const [{ page: lowest, first: from, last: to }] = this.parts;
      const surplus = Math.min(this.rows - this.limit, to - from);
      this.wasCut = true;
      this.rows -= surplus;
      if (surplus === to - from) this.parts.shift();
      else this.parts[0] = { page: lowest, first: from + surplus, last: to };
    }
  }

  /** Takes the greatest part that is left. */
  take(): PagePart | undefined {
    return this.parts.pop();
  }

  /** Gives back the lower rows of the part that was taken last. */
  giveBack(part: PagePart): void {
    this.parts.push(part);
  }
}
