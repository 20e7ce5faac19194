import { plainPath } from '@conclave/config-model';
import { type CenterClient } from '../center-client.js';
import { type AutoEncrypt, type NamespaceName, type SecretChoices } from '../namespace.js';
import { type SecretsPreview } from '../secrets.js';
import { type ArchivedDocument, DocumentRejection } from './archived-document.js';
import { includersOf } from './included-secrets.js';
import { pathList, pathsNotice } from './planned-secrets.js';

/** The user's choice for the new values that look like secrets. Without one, a document with such a value is rejected. */
export interface SecretOptions {
  /** Encrypts those values. */
  readonly encryptLikely?: boolean | undefined;
  /** Stores those values unencrypted. It never affects a value that would be encrypted without a choice. */
  readonly cleartext?: boolean | undefined;
}

export interface ChosenSecrets {
  readonly choices: Omit<SecretChoices, 'cleartext'>;
  /** True when a plain value replaces a secret. */
  readonly replacesSecret: boolean;
  readonly notices: readonly string[];
}

/**
 * Lets the config center recognize the secrets of a document before anything is written.
 *
 * @throws DocumentRejection (rejects) when a new secret needs a choice.
 */
export async function chooseSecrets(
  center: CenterClient,
  document: ArchivedDocument & NamespaceName,
  options: SecretOptions,
): Promise<ChosenSecrets> {
  const { content, format, extends: bases, encrypt = [] } = document;
  const autoEncrypt = autoEncryptOf(document, options);
  const text = { content, format, ...(bases && { extends: bases }) };
  const preview = await center.secrets.preview(document, { ...text, encrypt, autoEncrypt });
  const { replacing, recognized, undecided } = preview;
  if (undecided.length > 0 && options.cleartext !== true) throw choiceNeeded(preview);
  const encrypted = [...encrypt, ...replacing, ...recognized].map(plainPath);
  const including = includersOf(document, encrypted);
  return {
    choices: { autoEncrypt, encrypt: [...encrypt, ...including], cleartextPaths: undecided },
    replacesSecret: replacing.length > 0,
    notices: [
      ...pathsNotice('encrypts new secrets', recognized.map(plainPath)),
      ...pathsNotice('encrypts values that include those secrets', including),
      ...pathsNotice('encrypts the values that replace secrets', replacing),
    ],
  };
}

function autoEncryptOf(
  { isConfidential, variables }: ArchivedDocument,
  { encryptLikely }: SecretOptions,
): AutoEncrypt {
  if (isConfidential === true) return 'all';
  return variables !== undefined || encryptLikely === true ? 'likely' : 'declared';
}

function choiceNeeded({ undecided, canEncrypt }: SecretsPreview): DocumentRejection {
  const problem = `it has new values that look like secrets: ${pathList(undecided.map(plainPath))}`;
  if (canEncrypt) {
    return new DocumentRejection(
      `${problem}; encrypt them (--secret), or store them unencrypted (--cleartext)`,
      {
        failureReason: 'likely-secrets',
        choices: ['secret', 'cleartext'],
      },
    );
  }
  return new DocumentRejection(
    `${problem}; the config center has no usable keyring; give it one (--center-keyring), or store them unencrypted (--cleartext)`,
    { failureReason: 'no-master-key', choices: ['cleartext'] },
  );
}
