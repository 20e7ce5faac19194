import { type ConclaveClient } from '@conclave/client';
import { auditKeysUntil, centerPrefixes, ConfigModelError, decodeAudit } from '@conclave/config-model';
import { isAccessAction } from '../../platform/audit-log/access-actions.js';

/** Some entries precede their change, and the clocks of centers differ. */
const marginMs = 10_000;

/**
 * True if the audit log has an action since this time that can have moved the auth revision without being counted.
 * Centers of 0.6.0 count nothing, and neither does the restore of a snapshot.
 */
export async function hasUncountedChange(
  { kv }: Pick<ConclaveClient, 'kv'>,
  since: number,
): Promise<boolean> {
  const from = auditKeysUntil(Math.max(0, since - marginMs));
  for await (const entries of kv.pages(from, { rangeEnd: `${centerPrefixes.audit}~` }))
    if (entries.some(({ text }) => isUncounted(text))) return true;
  return false;
}

function isUncounted(text: string): boolean {
  try {
    const { action, isCounted } = decodeAudit(text);
    return isAccessAction(action) && isCounted !== true;
  } catch (error) {
    if (error instanceof ConfigModelError) return false;
    throw error;
  }
}
