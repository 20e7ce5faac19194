import { type ConclaveClient, type Revision } from '@conclave/client';
import { type CurrentRow, decodeCurrent, type NamespaceId, parseKey } from '@conclave/config-model';

const configRoot = '/conclave/config/';

/** A namespace of the store with its release in force. */
export interface ReleaseInForce {
  readonly id: NamespaceId;
  readonly current: CurrentRow;
  /** The revision of the row in force. */
  readonly revision: Revision;
}

/** Reads the releases in force. Their documents are read again only after the store has changed. */
export class ReleasesInForce {
  private releases: readonly ReleaseInForce[] = [];
  private readAt: Revision | undefined;

  constructor(private readonly client: Pick<ConclaveClient, 'kv'>) {}

  async read(): Promise<readonly ReleaseInForce[]> {
    const { kv } = this.client;
    // No row has this key, so the answer is only the revision of the store.
    if ((await kv.range(configRoot)).revision === this.readAt) return this.releases;
    const { entries, revision: readAt } = await kv.range(configRoot, { prefix: true });
    this.releases = entries.flatMap(({ key, text, modRevision: revision }) => {
      const parsed = parseKey(key);
      return parsed?.kind === 'current' ? [{ id: parsed.id, current: decodeCurrent(text), revision }] : [];
    });
    this.readAt = readAt;
    return this.releases;
  }
}
