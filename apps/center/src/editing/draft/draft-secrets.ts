import {
  type AutoEncrypt,
  CenterError,
  type DraftDocument,
  type SecretChoices,
  type SecretsPreview,
} from '@conclave/center-api';
import {
  ConfigModelError,
  type DocumentText,
  editDocument,
  type NamespaceRef,
  newSecretsOf,
  plainPath,
  secretsOf,
  valuesOf,
  valuesOverSecrets,
  valuesToEncrypt,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { currentText, DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { isSecretsDisabled, MasterKeyring } from '../../pipeline/keys/master-keyring.js';
import { type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { checkInvalidText, checkNoNewAssignments } from './invalid-text.js';
import { chosenValues, withRespelledSecrets } from './replaced-secrets.js';

export interface DraftChange extends SecretChoices {
  readonly stored: StoredNamespace;
  /** The draft, or the current release if there is no draft. */
  readonly before: DocumentText;
  readonly next: DocumentText;
  /** The bases of `next`. */
  readonly bases: readonly NamespaceRef[];
  /** The paths that an edit sets. */
  readonly setPaths?: readonly string[];
  /** True when the new values come from another environment's release, so that they stay as they are. */
  readonly isPromotion?: boolean;
}

export interface ProtectedText {
  readonly content: string;
  /** The paths that were encrypted although the request did not name them. */
  readonly encrypted: readonly string[];
}

/** Cleartext values by path. */
type Values = ReadonlyMap<string, string>;

interface SecretPlan {
  /** The values that the request names. */
  readonly chosen: Values;
  /** The values that replace secrets. */
  readonly replacing: Values;
  /** The new secrets that are encrypted without a choice. */
  readonly recognized: Values;
  /** The paths of the new secrets that need a choice. */
  readonly undecided: readonly string[];
}

const noValues: Values = new Map();
const namedPathsMax = 10;

/** Decides which values of a draft are secrets, for every writer, and encrypts them before they are stored. */
@Injectable()
export class DraftSecrets {
  constructor(
    private readonly documents: DocumentSecrets,
    private readonly declared: DeclaredSecrets,
    private readonly keyring: MasterKeyring,
  ) {}

  /**
   * @throws CenterError (rejects) `invalid` when a new secret needs a choice, a syntax error prevents encryption, or a
   * named path has no value.
   */
  async protect(change: DraftChange): Promise<ProtectedText> {
    const { chosen, replacing, recognized, undecided } = await this.plan(change);
    if (undecided.length > 0) throw await this.choiceNeeded(undecided);
    const secrets = [...secretsOf(change.before), ...secretsOf(currentText(change.stored))];
    const content = await withRespelledSecrets(this.documents, change.stored.id, change.next, secrets);
    const values = new Map([...replacing, ...recognized, ...chosen]);
    if (values.size === 0) return { content, encrypted: [] };
    const cipher = await this.documents.forEncrypting(change.stored.id);
    const encrypted = [...values.keys()].filter((path) => !chosen.has(path));
    return { content: cipher.write({ ...change.next, content }, values, secrets), encrypted };
  }

  /** What {@link protect} would do. It creates no keys. */
  async preview(change: DraftChange): Promise<SecretsPreview> {
    const { chosen, replacing, recognized, undecided } = await this.plan(change);
    if (recognized.size > 0) checkEncryptable(change.next, new Map([...replacing, ...recognized, ...chosen]));
    return {
      replacing: [...replacing.keys()].filter((path) => !chosen.has(path)),
      recognized: [...recognized.keys()],
      undecided,
      canEncrypt: await this.keyring.isUsable(),
    };
  }

  private async plan(change: DraftChange): Promise<SecretPlan> {
    const { stored, before, next, setPaths } = change;
    const chosen = chosenValues(next, change.encrypt ?? []);
    const onlyChosen = { chosen, replacing: noValues, recognized: noValues, undecided: [] };
    if (change.cleartext === true) return onlyChosen;
    const current = currentText(stored);
    const others = [
      ...(await this.documents.nearbyWithSecrets(stored.id, change.bases)),
      ...unmergedDraft(change),
    ];
    if (valuesOf(next) === undefined) {
      checkInvalidText(
        before,
        next,
        [...secretsOf(before), ...secretsOf(current)],
        others.flatMap(secretsOf),
      );
      checkNoNewAssignments(next, storedVersions(change));
      return onlyChosen;
    }
    const replacing = new Map([
      ...valuesOverSecrets(next, before, others),
      ...valuesToEncrypt(next, before, current, setPaths),
    ]);
    if (change.isPromotion === true) return { ...onlyChosen, replacing };
    return { chosen, replacing, ...(await this.newSecrets(change, new Map([...replacing, ...chosen]))) };
  }

  /** Without a keyring, the secrets that would be encrypted need a choice too. */
  private async newSecrets(
    change: DraftChange,
    encrypted: Values,
  ): Promise<Pick<SecretPlan, 'recognized' | 'undecided'>> {
    const level: AutoEncrypt = change.autoEncrypt ?? 'declared';
    const { declared, likely } = newSecretsOf({
      next: change.next,
      stored: storedVersions(change),
      declared: level === 'all' ? 'all' : await this.declared.of(change.stored.id),
      encrypted,
    });
    const found = new Map([...declared, ...likely]);
    const automatic = level === 'declared' ? declared : found;
    const recognized = automatic.size > 0 && (await this.keyring.isUsable()) ? automatic : noValues;
    const allowed = new Set(change.cleartextPaths?.map(plainPath));
    const undecided = [...found.keys()].filter(
      (path) => !recognized.has(path) && !allowed.has(plainPath(path)),
    );
    return { recognized, undecided };
  }

  private async choiceNeeded(paths: readonly string[]): Promise<CenterError> {
    const [verb, pronoun] =
      paths.length === 1 ? ['looks like a secret', 'it'] : ['look like secrets', 'them'];
    const problem = `${listed(paths)} ${verb}`;
    const keyringError = await this.keyringError();
    if (keyringError !== undefined) {
      const message = `${problem}, but ${keyringError.message}; or store ${pronoun} unencrypted with --cleartext (cleartextPaths in the API)`;
      return new CenterError({ code: 'invalid', reason: 'no-master-key', message, paths });
    }
    const message = `${problem}; nothing was saved; encrypt ${pronoun} with --secret, or store ${pronoun} unencrypted with --cleartext (encrypt or cleartextPaths in the API)`;
    return new CenterError({ code: 'invalid', reason: 'likely-secrets', message, paths });
  }

  /** Only opening an unusable keyring gives the cause and its remedy. */
  private async keyringError(): Promise<CenterError | undefined> {
    try {
      if (!(await this.keyring.isUsable())) await this.keyring.open();
      return undefined;
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
      return error;
    }
  }
}

export function withEncryptedPaths(draft: DraftDocument, encrypted: readonly string[]): DraftDocument {
  return encrypted.length === 0 ? draft : { ...draft, encrypted };
}

/** Each ciphertext is bound to its path, so two paths cannot share one through a YAML alias. */
function checkEncryptable({ format, content }: DocumentText, values: Values): void {
  if (format !== 'yaml') return;
  const paths = [...values.keys()];
  try {
    editDocument(format, content, new Map(paths.map((path, at) => [path, `enc:v0:${at}`])));
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    const message = `${listed(paths)} cannot be encrypted in this text, for example because a YAML alias repeats a secret; nothing was saved; replace that alias with its value`;
    throw new CenterError({ code: 'invalid', message, field: 'content' });
  }
}

function storedVersions({ stored, before }: DraftChange): readonly DocumentText[] {
  return [before, stored.draft?.row, currentText(stored)].filter((version) => version !== undefined);
}

/** A newer release or a rollback can remove a secret from the merged draft, although its editor last saw one there. */
function unmergedDraft({ stored, before }: DraftChange): readonly DocumentText[] {
  const row = stored.draft?.row;
  return row === undefined || row.content === before.content || secretsOf(row).length === 0 ? [] : [row];
}

function listed(paths: readonly string[]): string {
  const names = paths
    .slice(0, namedPathsMax)
    .map((path) => (path === '' ? 'the text' : `'${plainPath(path)}'`));
  const more = paths.length - names.length;
  return more === 0 ? names.join(', ') : `${names.join(', ')} and ${more} more`;
}
