import { type KeyPrefixes } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { ConfiguredPrefixes, isReservedPrefix, keyPrefixRoot } from './configured-prefixes.js';
import { invalid } from './name-access.js';

/** Every listing reads each prefix. */
const prefixesMax = 100;

/** Changes the configured key prefixes. Repeating a change has no effect and writes no audit entry. */
@Injectable()
export class KeyPrefixService {
  constructor(
    private readonly client: StoreClient,
    private readonly prefixes: ConfiguredPrefixes,
    private readonly rows: LiveRows,
    private readonly writer: StoreWriter,
  ) {}

  async list(principal: Principal): Promise<KeyPrefixes> {
    principal.checkAdministrator();
    const configured = await this.prefixes.read();
    const reports = ofKind(await this.rows.read('instances'), 'instance');
    const reported = new Set(reports.map(({ row }) => row.coordination?.keyPrefix ?? ''));
    const suggested = [...reported].filter((each) => !isReservedPrefix(each) && !configured.includes(each));
    return { configured, suggested: suggested.sort().slice(0, prefixesMax) };
  }

  async add(principal: Principal, prefix: string): Promise<KeyPrefixes> {
    principal.checkAdministrator();
    if (isReservedPrefix(prefix)) {
      const remedy = "nothing was changed; pass a client's keyPrefix, such as shop/";
      throw invalid('prefix', `the key prefix must not be empty or begin with /conclave/; ${remedy}`);
    }
    const configured = await this.prefixes.read();
    if (configured.length >= prefixesMax && !configured.includes(prefix)) {
      throw invalid('prefix', `${prefixesMax} key prefixes exist; nothing was changed; remove one first`);
    }
    const key = keyPrefixRoot + prefix;
    const entry = audited(principal.actor, { action: 'key-prefix-added', subject: prefix });
    await this.writer.commit([compare.missing(key)], [op.put(key, ''), entry]);
    return this.list(principal);
  }

  async remove(principal: Principal, prefix: string): Promise<KeyPrefixes> {
    principal.checkAdministrator();
    const key = keyPrefixRoot + prefix;
    const entry = audited(principal.actor, { action: 'key-prefix-removed', subject: prefix });
    await this.writer.commit([compare.exists(key)], [op.delete(key), entry]);
    return this.list(principal);
  }
}
