import { type QueryError } from './pool-driver.js';

/** An application can expect some errors, as when it looks for an optional table. More than this is never expected. */
const expectedRateMax = 0.5;
/** A timeout can happen with any login, whereas one denied query shows a missing permission. */
const toleratedRates = { login: 0, other: 0.02 };

/** The results of one login's queries. They withhold the confirmation of a rotation, even if it has no verdict. */
export class QueryResults {
  /** The error codes that are more than twice as frequent as with the last login that worked. */
  failingCodes: readonly string[] = [];
  private readonly failures = new Map<string, { readonly count: number; readonly toleratedRate: number }>();
  private total = 0;
  /** The failure rates of that login, by error code. Undefined for the first login. */
  private baseline: ReadonlyMap<string, number> | undefined;

  /** Call it when this login replaces another. */
  compareWith(previous: QueryResults): void {
    this.baseline = previous.failingCodes.length > 0 ? previous.baseline : previous.rates();
  }

  /** Returns true if {@link failingCodes} has changed. A rejection says nothing about a login, so it is ignored. */
  record(error: QueryError | undefined): boolean {
    if (error?.cause === 'data') return false;
    this.total += 1;
    if (error !== undefined) {
      const count = (this.failures.get(error.code)?.count ?? 0) + 1;
      this.failures.set(error.code, { count, toleratedRate: toleratedRates[error.cause] });
    }
    const { baseline, failingCodes: before } = this;
    if (baseline === undefined || (error === undefined && before.length === 0)) return false;
    this.failingCodes = [...this.rates()]
      .filter(([code, rate]) => rate > this.failures.get(code)!.toleratedRate)
      .filter(([code, rate]) => rate > Math.min(2 * (baseline.get(code) ?? 0), expectedRateMax))
      .map(([code]) => code);
    return this.failingCodes.join() !== before.join();
  }

  /** Starts again, after the cause of the failures has been removed. */
  reset(): void {
    this.failures.clear();
    this.total = 0;
    this.failingCodes = [];
  }

  private rates(): ReadonlyMap<string, number> {
    return new Map([...this.failures].map(([code, { count }]) => [code, count / this.total]));
  }
}
