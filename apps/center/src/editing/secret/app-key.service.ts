import { Buffer } from 'node:buffer';
import {
  type AddAppKey,
  type AppKeys,
  CenterError,
  type RetireAppKeys,
  type RetiredKeys,
  type RevealedAppKey,
} from '@conclave/center-api';
import { type NamedKey } from '@conclave/client';
import { type AppId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { KeyCopies } from '../../pipeline/keys/key-copies.js';
import { KeyStore } from '../../pipeline/keys/key-store.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

const appKeyId = /^ak-[0-9a-f]{16}$/;
/** Instances write their own reports, so the list of their keys needs a limit. */
const missingMax = 20;

/** The keys that instances get as `CONCLAVE_SECRET_KEY`. One decrypts all of its app's namespaces. */
@Injectable()
export class AppKeyService {
  constructor(
    private readonly catalogue: Catalogue,
    private readonly rows: LiveRows,
    private readonly keys: KeyStore,
    private readonly copies: KeyCopies,
    private readonly writer: StoreWriter,
  ) {}

  async list(principal: Principal, owner: AppId): Promise<AppKeys> {
    principal.check('viewer', [owner]);
    await this.require(principal, owner);
    const reported = await this.reported(owner);
    const keys = (await this.keys.read(owner)).keys.map(({ id, createdAt }) => ({
      id,
      createdAt,
      instances: reported.filter((ids) => ids.includes(id)).length,
    }));
    const missing = missingKeys(
      reported,
      keys.map(({ id }) => id),
    );
    return { keys, instances: reported.length, ...(missing.length === 0 ? {} : { missing }) };
  }

  /** Adds a deployed key that the store lacks. Repeating it completes an interrupted attempt. */
  async add(principal: Principal, owner: AppId, { value }: AddAppKey): Promise<AppKeys> {
    principal.check('admin', [{ ...owner, namespace: '*' }]);
    await this.require(principal, owner);
    const key = parseAppKey(value);
    const operations = [audited(principal.actor, { action: 'app-key-added', ...owner, subject: key.id })];
    await this.writer.retry('the keys', async () => {
      const stored = await this.keys.read(owner);
      const present = (await this.keys.unwrap(stored)).find(({ id }) => id === key.id);
      if (present === undefined) return this.keys.change(stored, { addsKey: key, operations });
      if (Buffer.from(present.bytes).equals(key.bytes)) return stored;
      const message = `${owner.app} has a different key with the ID ${key.id}; nothing was changed; check the value, or rotate and retire the stored key first`;
      throw new CenterError({ code: 'conflict', message, field: 'value' });
    });
    await this.copies.rewrap(owner);
    return this.list(principal, owner);
  }

  async reveal(principal: Principal, owner: AppId): Promise<RevealedAppKey> {
    principal.check('revealer', [{ ...owner, namespace: '*' }]);
    await this.require(principal, owner);
    const { id, bytes } = (await this.keys.unwrap(await this.keys.ensure(owner))).at(-1)!;
    // Completes an interrupted rotation, so that the key works as soon as anyone has it.
    await this.copies.rewrap(owner);
    await this.writer.record(principal.actor, { action: 'app-key-revealed', ...owner, subject: id });
    return { id, value: `${id}:${Buffer.from(bytes).toString('base64url')}` };
  }

  async rotate(principal: Principal, owner: AppId): Promise<RevealedAppKey> {
    principal.check('admin', [{ ...owner, namespace: '*' }]);
    await this.require(principal, owner);
    const operations = [audited(principal.actor, { action: 'key-rotated', ...owner })];
    await this.writer.retry('the keys', async () =>
      this.keys.change(await this.keys.read(owner), { addsKey: true, operations }),
    );
    return this.reveal(principal, owner);
  }

  async retire(principal: Principal, owner: AppId, { force }: RetireAppKeys): Promise<RetiredKeys> {
    principal.check('admin', [{ ...owner, namespace: '*' }]);
    await this.require(principal, owner);
    return this.writer.retry('the keys', async () => {
      const stored = await this.keys.read(owner);
      const retired = stored.keys.slice(0, -1).map(({ id }) => id);
      if (retired.length === 0) return { retired };
      const keys = stored.keys.slice(-1);
      if (force !== true) await this.checkUnused(owner, retired, keys[0]!.id);
      // The copies come first: afterwards, only the retired keys could still unwrap some of them.
      await this.copies.rewrap(owner, retired);
      const event = { action: 'keys-retired', ...owner, detail: retired.join(', ') } as const;
      const operations = [audited(principal.actor, event)];
      if ((await this.keys.change(stored, { row: { keys }, operations })) === undefined) return undefined;
      // A copy that was written in between has the retired keys too.
      await this.copies.rewrap(owner);
      return { retired };
    });
  }

  private async checkUnused(owner: AppId, retired: readonly string[], newest: string): Promise<void> {
    const behind = (await this.reported(owner)).filter(
      (ids) => !ids.includes(newest) && ids.some((id) => retired.includes(id)),
    );
    if (behind.length === 0) return;
    const message = `instances of ${owner.app} still use an earlier key (${behind.length} running); nothing was retired; deploy the key ${newest} first, or add --force`;
    throw new CenterError({ code: 'conflict', message });
  }

  private async reported({ env, app }: AppId): Promise<readonly (readonly string[])[]> {
    return ofKind(await this.rows.read('instances'), 'instance')
      .filter(({ key }) => key.id.env === env && key.id.app === app)
      .map(({ row }) => row.keyIds ?? []);
  }

  private async require(principal: Principal, { env, app }: AppId): Promise<void> {
    await this.catalogue.require({ kind: 'env', env }, principal);
    await this.catalogue.require({ kind: 'app', app }, principal);
  }
}

/** The most widely used first. */
function missingKeys(
  reported: readonly (readonly string[])[],
  stored: readonly string[],
): NonNullable<AppKeys['missing']> {
  const counts = new Map<string, number>();
  for (const id of reported.flatMap((ids) => [...new Set(ids)]))
    if (appKeyId.test(id) && !stored.includes(id)) counts.set(id, (counts.get(id) ?? 0) + 1);
  return [...counts]
    .map(([id, instances]) => ({ id, instances }))
    .sort((a, b) => b.instances - a.instances)
    .slice(0, missingMax);
}

/** The error must not contain the text, which may be most of a key. */
function parseAppKey(value: string): NamedKey {
  const [, id = '', key = ''] = /^([^:]+):([\w-]{43})$/.exec(value.trim()) ?? [];
  if (appKeyId.test(id)) return { id, bytes: Buffer.from(key, 'base64url') };
  const message =
    'the value is not an app key; nothing was changed; use one key from CONCLAVE_SECRET_KEY, in the form ak-ID:KEY and without quotes';
  throw new CenterError({ code: 'invalid', message, field: 'value' });
}
