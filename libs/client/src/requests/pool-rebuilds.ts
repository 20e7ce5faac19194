import { type RebuiltPool, requestLimits } from '@conclave/config-model';

interface Rebuild {
  readonly at: number;
  readonly errorCodes: Map<string, number>;
}

/** The last rebuild of each pool, and the errors of its queries since then. */
export class PoolRebuilds {
  private readonly pools = new Map<string, Rebuild>();

  note(pool: string, now: number): void {
    if (this.pools.has(pool) || this.pools.size < requestLimits.namesPerKind)
      this.pools.set(pool, { at: now, errorCodes: new Map() });
  }

  countError(pool: string, code: string): void {
    const codes = this.pools.get(pool)?.errorCodes;
    if (codes === undefined || code.length > requestLimits.errorCodeLength) return;
    if (codes.has(code) || codes.size < requestLimits.errorCodes) codes.set(code, (codes.get(code) ?? 0) + 1);
  }

  read(now: number): readonly RebuiltPool[] {
    return [...this.pools].map(([pool, { at, errorCodes }]) => ({
      name: `query ${pool}`,
      ageMs: Math.round(now - at),
      errorCodes: Object.fromEntries(errorCodes),
    }));
  }
}
