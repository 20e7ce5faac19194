import { createHash } from 'node:crypto';
import { type Call, type Fault } from './faults.js';
import { type Injection } from './injector.js';

export const isFull = process.env['CONCLAVE_FULL'] === '1';
const seed = process.env['STORE_FAULTS_SEED'] ?? '1';

export interface Report {
  readonly injections: number;
  readonly violations: readonly string[];
}

/** Every write at which the fault can begin. */
export function injectionsOf(fault: Fault, writes: readonly Call[]): Injection[] {
  return writes.flatMap((call, position) => ((fault.begins?.(call) ?? true) ? [{ fault, position }] : []));
}

/** One of the candidates. It depends only on the seed and the subject, so a filtered run chooses the same. */
export function seeded<T>(subject: string, candidates: readonly T[]): readonly T[] {
  const random = createHash('sha256').update(`${seed} ${subject}`).digest().readUInt32BE();
  return candidates.filter((_, at) => at === random % candidates.length);
}

export function titleOf({ fault, position }: Injection, writes: readonly Call[]): string {
  return `${fault.name} at write ${position + 1} of ${writes.length} (${writes[position].kind})`;
}
