import { type Comparison } from '@conclave/client';
import {
  type Actor,
  dataKeyIdOf,
  dataKeyIdsIn,
  decodeGray,
  type DocumentText,
  exposedValues,
  type FoundSecret,
  grayKey,
  type NamespaceId,
  type NamespaceRef,
  refText,
  rolloutRulePrefix,
  secretsOf,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { readNamespace, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Protections } from '../protection/protections.js';
import { KeyReaders } from './key-readers.js';
import { isUnchanged, KeyStore, type StoredKeys } from './key-store.js';
import { isSecretsDisabled } from './master-keyring.js';
import { misplacedError, NamespaceCipher, newSecrets } from './namespace-cipher.js';

/** What drafts, rollbacks, promotions and clones do with the secrets in their documents. */
@Injectable()
export class DocumentSecrets {
  constructor(
    private readonly client: StoreClient,
    private readonly keys: KeyStore,
    private readonly readers: KeyReaders,
    private readonly writer: StoreWriter,
    private readonly protections: Protections,
  ) {}

  async forDecrypting(id: NamespaceId): Promise<NamespaceCipher> {
    return new NamespaceCipher(id, await this.keys.unwrap(await this.keys.read(id)));
  }

  async forEncrypting(id: NamespaceId): Promise<NamespaceCipher> {
    return new NamespaceCipher(id, await this.keys.unwrap(await this.readers.forEncrypting(id)));
  }

  /**
   * Rejects new ciphertext from another location. The draft's write must include the returned conditions, so that
   * its keys cannot be retired in between.
   */
  async checkDraft(stored: StoredNamespace, next: DocumentText): Promise<readonly Comparison[]> {
    const added = newSecrets(next, stored.draft?.row, currentText(stored));
    if (added.length === 0) return [];
    const keys = await this.keys.read(stored.id);
    await this.checkPlaced(stored.id, keys, added);
    return [isUnchanged(keys)];
  }

  /**
   * The namespace's running rollout, the current releases of its bases and the drafts of its app's own bases, as far as
   * they have secrets. Another app's draft is private, so it must have no effect.
   */
  async nearbyWithSecrets(id: NamespaceId, bases: readonly NamespaceRef[]): Promise<readonly DocumentText[]> {
    const [inRollout, ...stored] = await Promise.all([
      this.inRollout(id),
      ...bases.map((base) => readNamespace(this.client, { ...base, env: id.env }, { includesDeleted: true })),
    ]);
    const drafts = stored.map((base) => (base.id.app === id.app ? base.draft?.row : undefined));
    return [inRollout, ...stored.map(currentText), ...drafts].flatMap((each) =>
      each !== undefined && dataKeyIdsIn(each.content).length > 0 ? each : [],
    );
  }

  /** The document that the namespace's running rollout gives to its canaries. */
  async inRollout(id: NamespaceId): Promise<DocumentText | undefined> {
    const prefix = grayKey(id, rolloutRulePrefix);
    const [entry] = (await this.client.kv.range(prefix, { prefix: true })).entries;
    if (entry === undefined) return undefined;
    const { format, content } = decodeGray(entry.text, rolloutRulePrefix + entry.key.slice(prefix.length));
    return content === undefined ? undefined : { format, content };
  }

  /** Without the master key, it checks only that the keys are the namespace's own. */
  async checkPlaced(id: NamespaceId, stored: StoredKeys, secrets: readonly FoundSecret[]): Promise<void> {
    const foreign = secrets.find(({ text }) => !stored.keys.some((key) => key.id === dataKeyIdOf(text)));
    if (foreign !== undefined) throw misplacedError(id, foreign);
    try {
      const cipher = new NamespaceCipher(id, await this.keys.unwrap(stored));
      const moved = secrets.find((secret) => cipher.decrypt(secret) === undefined);
      if (moved !== undefined) throw misplacedError(id, moved);
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
    }
  }

  /**
   * The content for a rollback: what is a secret now does not return as cleartext, and no replaced key returns.
   *
   * @param use `review` writes no keys, so its result must not be stored.
   */
  async restored(
    stored: StoredNamespace,
    former: DocumentText,
    use: 'release' | 'review' = 'release',
  ): Promise<string> {
    const secrets = secretsOf(currentText(stored));
    const document = { format: former.format, content: await this.withNewestKey(stored, former) };
    if (secrets.length === 0 || exposedValues(document, secrets).size === 0) return document.content;
    const cipher = await (use === 'review' ? this.forDecrypting(stored.id) : this.forEncrypting(stored.id));
    return cipher.protect(document, secrets);
  }

  /**
   * Keeps the ciphertext while the newest key is not released yet, because instances may lack that key and a rollback
   * skips the key check. It also keeps it without the master key, so that a rollback always works.
   */
  private async withNewestKey(stored: StoredNamespace, former: DocumentText): Promise<string> {
    const used = dataKeyIdsIn(former.content);
    if (used.length === 0) return former.content;
    const keys = await this.keys.read(stored.id);
    const newest = keys.keys.at(-1)?.id;
    const current = secretsOf(currentText(stored)).filter(({ text }) => dataKeyIdOf(text) === newest);
    if (current.length === 0 || used.every((id) => id === newest)) return former.content;
    try {
      const cipher = new NamespaceCipher(stored.id, await this.keys.unwrap(keys));
      const cleartextOf = (text: string, path: string): string | undefined =>
        dataKeyIdOf(text) === newest ? undefined : cipher.decrypt({ path, text });
      return cipher.replace(former, cleartextOf, current);
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
      return former.content;
    }
  }

  /** Encrypts for the target the secrets that a document has from the source's current release. */
  async copied(
    principal: Principal,
    from: NamespaceId,
    to: StoredNamespace,
    document: DocumentText,
  ): Promise<string> {
    principal.check('revealer', [from]);
    await this.protections.checkLogin(principal, from.env);
    const used = new Set(secretsOf(document).map(({ text }) => text));
    const released = secretsOf(currentText(await readNamespace(this.client, from)));
    const secrets = released.filter(({ text }) => used.has(text));
    if (secrets.length === 0) return document.content;
    const source = await this.forDecrypting(from);
    const cleartexts = new Map(secrets.map((secret) => [secret.text, source.decrypt(secret)]));
    const existing = [...secretsOf(to.draft?.row), ...secretsOf(currentText(to))];
    const target = await this.forEncrypting(to.id);
    const content = target.replace(document, (text) => cleartexts.get(text), existing);
    await this.recordCopy(principal.actor, from, to.id);
    return content;
  }

  /** Without the permission or the master key, the clone keeps ciphertext that must be replaced before a release. */
  async cloned(
    principal: Principal,
    from: NamespaceId,
    to: NamespaceId,
    document: DocumentText,
  ): Promise<string> {
    if (secretsOf(document).length === 0 || !principal.may('revealer', from)) return document.content;
    try {
      return await this.copied(principal, from, await readNamespace(this.client, to), document);
    } catch (error) {
      if (!isSecretsDisabled(error)) throw error;
      return document.content;
    }
  }

  private recordCopy(by: Actor, { env, app, namespace }: NamespaceId, to: NamespaceId): Promise<void> {
    const detail = `${to.env}/${refText(to)}`;
    return this.writer.record(by, { action: 'secrets-copied', env, app, namespace, detail });
  }
}

export function currentText({ current }: StoredNamespace): DocumentText | undefined {
  return current && { format: current.row.format, content: current.content };
}
