import { type NamePage, type NameQuery, type ServiceEndpoint } from '@conclave/center-api';
import { type Entry } from '@conclave/client';
import { unescapeScopedName } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { NameFinder, pageOf } from './name-finder.js';
import { RevisionTimes } from './revision-times.js';
import { type StoredName, valueText } from './stored-names.js';

/** Lists the registered instances of services. */
@Injectable()
export class DiscoveryService {
  constructor(
    private readonly client: StoreClient,
    private readonly finder: NameFinder,
    private readonly times: RevisionTimes,
  ) {}

  async list(principal: Principal, query: NameQuery): Promise<NamePage<ServiceEndpoint>> {
    const { names, incomplete } = await this.finder.find(principal, query, ['services']);
    await this.times.sample();
    return pageOf(
      names.flatMap((service) => service.entries.map((entry) => ({ service, entry }))),
      { ...query, incomplete },
      ({ entry }) => entry.key,
      async (page) => (await Promise.all(page.map(({ service, entry }) => this.load(service, entry)))).flat(),
    );
  }

  /** Returns nothing for an instance that has just left. */
  private async load({ name, scope, prefix }: StoredName, { keyBytes }: Entry): Promise<ServiceEndpoint[]> {
    const entry = await this.client.kv.get(keyBytes, { serializable: true });
    if (entry === null) return [];
    const instanceId = unescapeScopedName(entry.key.slice(prefix.length));
    const since = this.times.created(entry.createRevision);
    return [{ id: entry.key, name, scope, instanceId, since, ...bodyOf(entry) }];
  }
}

function bodyOf(entry: Entry): Pick<ServiceEndpoint, 'address' | 'isHealthy' | 'metadata'> {
  try {
    const { v, address, healthy, metadata } = entry.json() as Record<string, unknown>;
    if (v === 1 && typeof address === 'string' && typeof healthy === 'boolean') {
      const texts = Object.entries(metadata ?? {}).filter(([, value]) => typeof value === 'string');
      return { address, isHealthy: healthy, metadata: Object.fromEntries(texts) };
    }
  } catch {
    // Another client wrote the value, which is shown as it is.
  }
  return { address: valueText(entry.value), metadata: {} };
}
