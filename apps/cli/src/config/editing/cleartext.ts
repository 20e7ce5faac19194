import { type DraftDocument } from '@conclave/center-api';
import { pathName } from '../base/changes.js';
import { type ConfigSession } from '../base/session.js';

export const cleartextFlag = ['--cleartext', 'do not encrypt plain values that replace secrets'] as const;

/** Reports the plain values that the center encrypted. */
export function reportEncrypted({ terminal }: ConfigSession, { encrypted = [] }: DraftDocument): void {
  for (const path of encrypted) {
    terminal.tell(
      `note: ${pathName(path)} is a secret, so its value was encrypted; to store it unencrypted, add --cleartext`,
    );
  }
}
