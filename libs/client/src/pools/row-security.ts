import { VerificationError } from '../config/resources/resource-builder.js';
import { shortList } from './permissions.js';

/** By table: a string that is equal for logins that see the same rows, or null if the login sees all rows. */
export type RowSecurity = ReadonlyMap<string, string | null>;

/** A new login sees rows that were hidden from the old one. No query would fail to show that. */
export class RowSecurityError extends VerificationError {
  override readonly name = 'RowSecurityError';
  /** Reports have an error's code, but never its message. */
  readonly code: string;

  constructor(tables: readonly string[]) {
    const code = `bypasses row security on ${shortList(tables)}`;
    super(
      `the new login ${code}; use one that is no owner or superuser and has no BYPASSRLS, or restart the process if this is intended`,
    );
    this.code = code;
  }
}

/** The tables that both logins can use, and in which they may see different rows. */
export function tablesThatDiffer(before: RowSecurity, after: RowSecurity): readonly string[] {
  return [...before.keys()].filter((table) => after.has(table) && after.get(table) !== before.get(table));
}
