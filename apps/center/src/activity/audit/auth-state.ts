import { type ConclaveClient, type Revision } from '@conclave/client';

/** The server's `supervisor/center-wake-up.ts` starts a center when this key exists. */
export const authStateKey = '/conclave/auth-state';

export interface AuthState {
  readonly isEnabled: boolean;
  /** It grows by one with each change of a user or a role. */
  readonly authRevision: bigint;
}

/** The state that the store has if only centers have changed it since the audit log's last report. */
export interface ExpectedAuthState extends AuthState {
  /** When the row was written, in milliseconds since the Unix epoch. */
  readonly at: number;
}

export function encodeAuthState({ isEnabled, authRevision, at }: ExpectedAuthState): string {
  return JSON.stringify({ version: 1, isEnabled, authRevision: String(authRevision), at });
}

/** A damaged row counts as missing, so the job replaces it. */
export async function readAuthState({
  kv,
}: Pick<ConclaveClient, 'kv'>): Promise<{ readonly row?: ExpectedAuthState; readonly revision: Revision }> {
  const entry = await kv.get(authStateKey);
  if (entry === null) return { revision: 0n };
  const revision = entry.modRevision;
  try {
    const { isEnabled, authRevision, at } = JSON.parse(entry.text) as Record<
      string,
      string | number | boolean
    >;
    return {
      row: { isEnabled: isEnabled === true, authRevision: BigInt(authRevision!), at: Number(at) || 0 },
      revision,
    };
  } catch {
    return { revision };
  }
}
