import { type KeyPrefixes } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { AuditWriter } from '../../platform/audit-log/audit-writer.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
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
    private readonly audit: AuditWriter,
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
    const entry = this.audit.operation(principal.actor, { action: 'key-prefix-added', subject: prefix });
    await this.client.kv.txn().if(compare.missing(key)).do(op.put(key, ''), entry).commit();
    return this.list(principal);
  }

  async remove(principal: Principal, prefix: string): Promise<KeyPrefixes> {
    principal.checkAdministrator();
    const key = keyPrefixRoot + prefix;
    const entry = this.audit.operation(principal.actor, { action: 'key-prefix-removed', subject: prefix });
    await this.client.kv.txn().if(compare.exists(key)).do(op.delete(key), entry).commit();
    return this.list(principal);
  }
}
