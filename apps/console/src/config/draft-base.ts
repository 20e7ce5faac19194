import { type NamespaceState } from '@conclave/center-api';

/**
 * The `basedOn` for saving a whole text. Naming the current release would resolve every conflict in favor of the
 * draft, and an invalid draft does not have that release merged in.
 */
export function baseForSave({ draft, current }: NamespaceState): string {
  return draft?.conflicts !== undefined || draft?.problem !== undefined
    ? draft.basedOn
    : (current?.release ?? '0');
}
