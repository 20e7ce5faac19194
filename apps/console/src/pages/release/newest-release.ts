import { type NamespaceName, type Verdict } from '@conclave/center-api';
import { isSame } from '../../data/taking.js';

/** The release with which a verdict has rolled back a namespace. */
export function automaticRollbackOf(verdict: Verdict | undefined, name: NamespaceName): string | undefined {
  return verdict?.rollback?.documents.find((each) => isSame(each, name))?.release;
}

/** A page's responses arrive separately, and each can be outdated. The highest number that any of them names is the current one. */
export function newestRelease(known: string, ...others: readonly (string | undefined)[]): string {
  return others.reduce<string>((a, b) => (b !== undefined && BigInt(b) > BigInt(a) ? b : a), known);
}
