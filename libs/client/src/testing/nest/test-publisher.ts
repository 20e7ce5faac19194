import {
  type ConfigValue,
  formatRef,
  type NamespaceRef,
  parseRef,
  publicationRows,
  type PublishedDocument,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { type ConclaveClient } from '../../client.js';
import { op } from '../../kv/operations.js';
import { type FakeConclave } from '../fake-conclave.js';
import { type PublishListener } from './startup-variables.js';
import { documentOf, type TestValues, withChanges } from './test-documents.js';

type Values = ReadonlyMap<string, ConfigValue>;

interface TestRelease {
  /** `app/namespace` */
  readonly name: string;
  /** The values to which the changes were applied. */
  readonly before: Values;
  readonly values: Values;
  readonly document: PublishedDocument;
}

/** What changes are applied to. */
export type PublishBase = 'last-release' | 'empty';

/** The last releases of each store, by environment and name. All applications that share a store continue them. */
const lastReleases = new WeakMap<FakeConclave, Map<string, TestRelease>>();

/** Writes releases to a fake store, as the config center would. */
export class TestPublisher {
  listener: PublishListener | undefined;
  private readonly client: ConclaveClient;
  private readonly releases: Map<string, TestRelease>;

  constructor(
    private readonly fake: FakeConclave,
    private readonly app: string,
    private readonly env: string,
  ) {
    this.client = fake.client();
    this.releases = lastReleases.get(fake) ?? new Map<string, TestRelease>();
    lastReleases.set(fake, this.releases);
  }

  /** @throws InvalidArgumentError (rejects) for an invalid value. No namespace has changed then. */
  async publish(changes: Readonly<Record<string, TestValues>>, base: PublishBase): Promise<void> {
    const releases = Object.entries(changes).map(([namespace, values]) => this.next(namespace, values, base));
    const documents = releases.map(({ document }) => document);
    const about = { author: 'test', comment: '', createdAt: this.fake.clock.wall() };
    const rows = publicationRows(documents, about);
    for (const { name, before, values } of releases) this.listener?.(name, before, values);
    for (const release of releases) this.releases.set(this.keyOf(release.name), release);
    await this.client.kv
      .txn()
      .do(...rows.map(({ key, value }) => op.put(key, value)))
      .commit();
    await this.fake.settle();
  }

  private next(namespace: string, changes: TestValues, base: PublishBase): TestRelease {
    const ref: NamespaceRef = namespace.includes('/') ? parseRef(namespace) : { app: this.app, namespace };
    const name = formatRef(ref);
    const last = this.releases.get(this.keyOf(name));
    const before: Values = base === 'empty' || last === undefined ? new Map() : last.values;
    const values = withChanges(before, changes, namespace);
    const basedOn = last?.document.number ?? 0n;
    const content = documentOf(values, namespace);
    const sha256 = createHash('sha256').update(content).digest('hex');
    const id = { ...ref, env: this.env };
    const document = { id, number: basedOn + 1n, basedOn, format: 'json', content, sha256 } as const;
    return { name, before, values, document };
  }

  private keyOf(name: string): string {
    return `${this.env}/${name}`;
  }
}
