import { type ConfigValue, parseRef, publicationRows, type PublishedDocument } from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { type ConclaveClient } from '../client.js';
import { op } from '../kv/operations.js';
import { type FakeConclave } from './fake-conclave.js';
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

export interface PublishTarget {
  readonly env: string;
  /** What the changes are applied to. Default: the last release. */
  readonly base?: 'last-release' | 'empty';
  readonly listener?: PublishListener | undefined;
}

/** Writes releases to a fake store, as the config center would. */
export class TestPublisher {
  private readonly client: ConclaveClient;
  /** The last releases, by environment and name. */
  private readonly releases = new Map<string, TestRelease>();

  constructor(private readonly fake: FakeConclave) {
    this.client = fake.client();
  }

  /**
   * @param changes by `app/namespace`.
   * @throws InvalidArgumentError (rejects) for an invalid value. No namespace has changed then.
   */
  async publish(changes: Readonly<Record<string, TestValues>>, target: PublishTarget): Promise<void> {
    const releases = Object.entries(changes).map(([name, values]) => this.next(name, values, target));
    const documents = releases.map(({ document }) => document);
    const about = { author: 'test', comment: '', createdAt: this.fake.clock.wall() };
    const rows = publicationRows(documents, about);
    for (const { name, before, values } of releases) target.listener?.(name, before, values);
    for (const release of releases) this.releases.set(keyOf(target.env, release.name), release);
    await this.client.kv
      .txn()
      .do(...rows.map(({ key, value }) => op.put(key, value)))
      .commit();
    await this.fake.settle();
  }

  private next(name: string, changes: TestValues, { env, base }: PublishTarget): TestRelease {
    const last = this.releases.get(keyOf(env, name));
    const before: Values = base === 'empty' || last === undefined ? new Map() : last.values;
    const values = withChanges(before, changes, name);
    const basedOn = last?.document.number ?? 0n;
    const content = documentOf(values, name);
    const sha256 = createHash('sha256').update(content).digest('hex');
    const id = { ...parseRef(name), env };
    const document = { id, number: basedOn + 1n, basedOn, format: 'json', content, sha256 } as const;
    return { name, before, values, document };
  }
}

function keyOf(env: string, name: string): string {
  return `${env}/${name}`;
}
