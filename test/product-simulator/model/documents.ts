import { createDecipheriv } from 'node:crypto';
import { parse } from 'yaml';
import { masterKeys } from '../world/cast.js';
import { flatten, Secret, type Values } from './values.js';

/** A release or a draft, before inheritance. */
export interface Document {
  /** Empty for a draft. */
  readonly release: string;
  /** The release that a draft was last saved on. */
  readonly basedOn?: string | undefined;
  readonly values: Values;
  readonly bases: readonly string[];
}

interface DocumentRow {
  readonly release?: string;
  readonly number?: string;
  readonly basedOn?: string;
  readonly format: string;
  readonly content: string;
  readonly extends?: readonly string[];
}

/** Parses and decrypts stored documents as `libs/config-model/README.md` describes them, with none of its code. */
export class Documents {
  /** Includes retired keys, so that the model can read documents that the product no longer can. */
  private readonly dataKeys = new Map<string, Buffer>();
  private readonly parsed = new Map<string, Document>();

  /** @param text a row under `/conclave/meta/keys/`. */
  learnKeys(rowKey: string, text: string): void {
    const { keys = [] } = JSON.parse(text) as { keys?: { id: string; wrapped: string }[] };
    for (const { id, wrapped } of keys.filter((key) => !this.dataKeys.has(key.id))) {
      const master = masterKeys.find((key) => key.id === keyIdOf(wrapped))!;
      this.dataKeys.set(id, decrypt(master.bytes, ['stored-key', rowKey, id], wrapped));
    }
  }

  /** @param location `env/app/namespace`, to which the document's secrets are bound. */
  read(location: string, text: string): Document {
    const cacheKey = location + text;
    if (!this.parsed.has(cacheKey)) {
      const row = JSON.parse(text) as DocumentRow;
      const { release = row.number ?? '', format, content, extends: bases = [] } = row;
      const tree = ((format === 'json' ? JSON.parse(content || '{}') : parse(content)) ?? {}) as object;
      const values = [...flatten(tree)].map(
        ([path, value]) => [path, this.withSecrets([...location.split('/'), path], value)] as const,
      );
      this.parsed.set(cacheKey, { release, basedOn: row.basedOn, values: new Map(values), bases });
    }
    return this.parsed.get(cacheKey)!;
  }

  private withSecrets(place: readonly string[], value: unknown): unknown {
    if (Array.isArray(value)) return value.map((item) => this.withSecrets(place, item));
    if (typeof value === 'object' && value !== null)
      return Object.fromEntries(Object.entries(value).map(([name, v]) => [name, this.withSecrets(place, v)]));
    if (typeof value !== 'string' || !value.startsWith('enc:v1:')) return value;
    const keyId = keyIdOf(value);
    return new Secret(decrypt(this.dataKeys.get(keyId)!, place, value).toString(), keyId, value);
  }
}

function keyIdOf(sealed: string): string {
  return sealed.split(':')[2];
}

function decrypt(key: Buffer, place: readonly string[], sealed: string): Buffer {
  const bytes = Buffer.from(sealed.split(':')[3], 'base64url');
  const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(0, 12));
  decipher.setAAD(Buffer.from(JSON.stringify(place))).setAuthTag(bytes.subarray(-16));
  return Buffer.concat([decipher.update(bytes.subarray(12, -16)), decipher.final()]);
}
