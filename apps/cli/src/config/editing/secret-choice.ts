import {
  CenterError,
  type DraftDocument,
  type NamespaceName,
  type SecretChoices,
} from '@conclave/center-api';
import { type ConfigValue } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { pathName } from '../base/changes.js';
import { type ConfigSession } from '../base/session.js';

/** The choice for the new values that look like secrets. */
export interface SecretFlags {
  /** A string is the path of a secret that `set` reads from stdin. */
  readonly secret?: string | true;
  readonly cleartext?: boolean;
}

export function checkSecretFlags({ secret, cleartext }: SecretFlags): void {
  if (cleartext === true && secret !== undefined)
    throw new UsageError(
      '--secret and --cleartext contradict each other; nothing was changed; pass one of them',
    );
}

/** Saves a draft with the user's choice, which covers only the keys for which the center would reject it. */
export async function saveWithChoice(
  { secret, cleartext }: SecretFlags,
  save: (choices: SecretChoices) => Promise<DraftDocument>,
): Promise<DraftDocument> {
  if (secret === true) return save({ autoEncrypt: 'likely' });
  try {
    return await save({});
  } catch (error) {
    if (cleartext !== true || !(error instanceof CenterError) || error.paths === undefined) throw error;
    return save({ cleartextPaths: error.paths });
  }
}

/** `--secret` must not succeed while it leaves all values in cleartext. */
export async function checkHasSecret(
  { center }: ConfigSession,
  name: NamespaceName,
  values: Readonly<Record<string, ConfigValue>>,
): Promise<void> {
  const text = { format: 'json', content: JSON.stringify(values) } as const;
  const { replacing, recognized, undecided } = await center.secrets.preview(name, text);
  if (replacing.length + recognized.length + undecided.length > 0) return;
  throw new UsageError(
    '--secret would encrypt nothing, because no new value looks like a secret; nothing was changed; set each secret alone with --secret',
  );
}

/** Reports the plain values that the center encrypted. */
export function reportEncrypted({ terminal }: ConfigSession, { encrypted = [] }: DraftDocument): void {
  for (const path of encrypted) {
    terminal.tell(
      `note: ${pathName(path)} is a secret, so its value was encrypted; to store it unencrypted, set it alone with --cleartext`,
    );
  }
}
