import {
  CenterError,
  type DataKeys,
  type RetireDataKeys,
  type RetiredKeys,
  type RotatedDataKey,
} from '@conclave/center-api';
import { op } from '@conclave/client';
import { type NamespaceId, refText, releaseKey, secretsOf } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { currentText, DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { chunksOf, KeyCopies } from '../../pipeline/keys/key-copies.js';
import { KeyReaders } from '../../pipeline/keys/key-readers.js';
import { KeyStore, type StoredKeys } from '../../pipeline/keys/key-store.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { isSharedWith } from '../../platform/namespace/sharing.js';
import { readNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { DraftService, type TextChange } from '../draft/draft.service.js';
import { problemOf } from '../draft/shown-namespace.js';
import { keysNeededError, usageOf } from './key-usage.js';

/** The keys that encrypt a namespace's values, and the apps that receive them. */
@Injectable()
export class DataKeyService {
  constructor(
    private readonly client: StoreClient,
    private readonly catalogue: Catalogue,
    private readonly drafts: DraftService,
    private readonly keys: KeyStore,
    private readonly copies: KeyCopies,
    private readonly readers: KeyReaders,
    private readonly documents: DocumentSecrets,
    private readonly writer: StoreWriter,
  ) {}

  async list(principal: Principal, id: NamespaceId): Promise<DataKeys> {
    principal.check('viewer', [id]);
    return summaryOf(await this.existing(principal, id));
  }

  async rotate(principal: Principal, id: NamespaceId): Promise<RotatedDataKey> {
    principal.check('admin', [id]);
    await this.checkReencryptable(principal, id);
    const operations = [audited(principal.actor, { action: 'key-rotated', ...id })];
    await this.writer.retry('the keys', async () =>
      this.keys.change(await this.existing(principal, id), { addsKey: true, operations }),
    );
    return this.reencrypt(principal, id);
  }

  /** Deletes all but the newest key. @throws CenterError (rejects) `conflict` while one of them is needed. */
  async retire(
    principal: Principal,
    id: NamespaceId,
    { purgeReleases }: RetireDataKeys = {},
  ): Promise<RetiredKeys> {
    principal.check('admin', [id]);
    return this.writer.retry('the keys', async () => {
      const stored = await this.existing(principal, id);
      const retired = stored.keys.slice(0, -1).map((key) => key.id);
      if (retired.length === 0) return { retired };
      const usage = await usageOf(this.client, id, retired);
      const { holders, releases, conditions } = usage;
      if (holders.size > 0 || (releases.length > 0 && purgeReleases !== true))
        throw keysNeededError(id, usage);
      const purged = releases.length === 0 ? '' : `; deleted releases: ${releases.join(', ')}`;
      const event = { action: 'keys-retired', ...id, detail: retired.join(', ') + purged } as const;
      // The default retention fits into the transaction that retires the keys.
      const [last = [], ...others] = chunksOf(releases.map((number) => op.delete(releaseKey(id, number))));
      for (const chunk of others)
        if ((await this.writer.commit(conditions, [...chunk])) === undefined) return undefined;
      const operations = [...last, audited(principal.actor, event)];
      const next = await this.keys.change(stored, {
        row: { keys: stored.keys.slice(-1) },
        conditions,
        operations,
      });
      if (next === undefined) return undefined;
      await this.copies.delete(next, [id.app, ...next.readers], retired);
      return releases.length === 0 ? { retired } : { retired, purgedReleases: releases.map(String) };
    });
  }

  async addReader(principal: Principal, id: NamespaceId, app: string): Promise<DataKeys> {
    principal.check('admin', [id]);
    await this.existing(principal, id);
    // Other teams' apps are not looked up, because the response would show which of them exist.
    if (!(await isSharedWith(this.client.kv, id, app))) {
      const message = `${refText(id)} is not shared with ${app}; nothing was changed; make it public first`;
      throw new CenterError({ code: 'invalid', message, field: 'reader' });
    }
    await this.keys.ensure(id);
    const stored = await this.readers.distribute(id, { linked: [], direct: [app] });
    await this.writer.recordApplied(principal.actor, { action: 'key-reader-added', ...id, subject: app });
    return summaryOf(stored);
  }

  async removeReader(principal: Principal, id: NamespaceId, app: string): Promise<RotatedDataKey> {
    principal.check('admin', [id]);
    await this.checkReencryptable(principal, id);
    await this.writer.retry('the keys', async () => {
      const stored = await this.existing(principal, id);
      if (!stored.readers.includes(app)) {
        const message = `${app} is not a reader of ${refText(id)}; nothing was changed; check the name`;
        throw new CenterError({ code: 'not-found', message, field: 'reader' });
      }
      const { linked, direct, revision } = await this.readers.users(id);
      if ([...linked, ...direct].includes(app) && (await isSharedWith(this.client.kv, id, app))) {
        const message = `${app} still uses ${refText(id)} and would get the new key too; nothing was changed; end that use, or stop sharing the namespace`;
        throw new CenterError({ code: 'conflict', message });
      }
      return this.readers.remove(stored, [app], revision);
    });
    await this.writer.recordApplied(principal.actor, { action: 'key-reader-removed', ...id, subject: app });
    return this.reencrypt(principal, id);
  }

  /** The new key is added before the draft is rewritten, so an invalid draft must be found first. */
  private async checkReencryptable(principal: Principal, id: NamespaceId): Promise<void> {
    await this.existing(principal, id);
    const stored = await readNamespace(this.client, id);
    const problem = stored.draft && problemOf(stored.draft.row);
    if (
      problem === undefined ||
      secretsOf(stored.draft?.row).length + secretsOf(currentText(stored)).length === 0
    )
      return;
    const message = `the draft is invalid (${problem}); nothing was changed; correct or discard it first`;
    throw new CenterError({ code: 'invalid', message });
  }

  private async reencrypt(principal: Principal, id: NamespaceId): Promise<RotatedDataKey> {
    const cipher = await this.documents.forEncrypting(id);
    const stored = await readNamespace(this.client, id);
    let reencrypted = 0;
    if (secretsOf(stored.draft?.row).length + secretsOf(currentText(stored)).length > 0) {
      const change: TextChange = (before) => {
        reencrypted = secretsOf(before).length;
        return cipher.replace(before, (text, path) => cipher.decrypt({ path, text }));
      };
      await this.drafts.rewrite(principal, id, change, { isRotation: true });
    }
    return { id: (await this.keys.read(id)).keys.at(-1)!.id, reencrypted };
  }

  private async existing(principal: Principal, id: NamespaceId): Promise<StoredKeys> {
    await this.catalogue.require({ kind: 'env', env: id.env }, principal);
    await this.catalogue.require({ kind: 'namespace', app: id.app, namespace: id.namespace }, principal);
    return this.keys.read(id);
  }
}

function summaryOf({ keys, readers }: StoredKeys): DataKeys {
  return { keys: keys.map(({ id, createdAt }) => ({ id, createdAt })), readers };
}
