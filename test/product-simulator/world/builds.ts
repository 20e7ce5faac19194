import { type Values } from '../model/values.js';

/**
 * The code of an instance. `lenient` has no rules. `normal` needs numeric sizes with a limited sum. `strict` also
 * limits each size. `verbose` is like `normal`, but reports megabytes of violations.
 */
export type Build = 'lenient' | 'normal' | 'strict' | 'verbose';

export const strictSizeMax = 50;
export const totalSizeMax = 100;

/** The violations of one namespace. Messages quote the value, as those of schema libraries do. */
export function sizeViolations(build: Build, size: unknown): readonly string[] {
  if (build === 'lenient' || size === undefined) return [];
  if (typeof size !== 'number') return [`size must be a number, but is ${JSON.stringify(size)}`];
  return build === 'strict' && size > strictSizeMax ? [`size must be at most ${strictSizeMax}`] : [];
}

/** The violations of all namespaces together. */
export function totalViolations(build: Build, sizes: readonly unknown[]): readonly string[] {
  const total = sizes.reduce<number>((sum, size) => sum + (typeof size === 'number' ? size : 0), 0);
  return build !== 'lenient' && total > totalSizeMax ? [`the sizes must total at most ${totalSizeMax}`] : [];
}

/** Names the rules that the values of an app's namespaces break. */
export function brokenRules(build: Build, documents: readonly Values[]): readonly string[] {
  const sizes = documents.map((values) => values.get('size'));
  const own = sizes.flatMap((size, at) => (sizeViolations(build, size).length > 0 ? [`size ${at}`] : []));
  return [...own, ...totalViolations(build, sizes).map(() => 'total')];
}

/** What a value does to every instance that runs it for `delayMs`. */
export interface Harm {
  readonly kind: 'unhealthy' | 'crash' | 'stop' | 'freeze';
  readonly delayMs: number;
  readonly value: string;
}

/** Finds values such as `crash-after-12s`. */
export function harmsOf(values: Values): readonly Harm[] {
  return [...values.values()].flatMap((value) => {
    const match = typeof value === 'string' && /^(unhealthy|crash|stop|freeze)-after-(\d+)s/.exec(value);
    return match ? [{ kind: match[1] as Harm['kind'], delayMs: Number(match[2]) * 1_000, value }] : [];
  });
}
