import {
  type ConfigValue,
  formatRef,
  type NamespaceRef,
  parseRef,
  publicationRows,
  type PublishedDocument,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { InvalidArgumentError } from '../../base/errors.js';
import { type ConclaveClient } from '../../client.js';
import { op } from '../../kv/operations.js';
import { type FakeConclave } from '../fake-conclave.js';
import { type PublishListener } from './startup-variables.js';
import { documentOf, type TestValues, withChanges } from './test-documents.js';

type CronRunner = (job: string) => Promise<unknown>;

const cronRunners = new WeakMap<TestConclave, CronRunner>();

/** Connects `fireCron` to an application. It is no member, so that it stays out of the public API. */
export function attachCronRunner(control: TestConclave, runner: CronRunner): void {
  cronRunners.set(control, runner);
}

const publishListeners = new WeakMap<TestConclave, PublishListener>();

export function attachPublishListener(control: TestConclave, listener: PublishListener): void {
  publishListeners.set(control, listener);
}

/** Lets a test control the store of its application: `module.get(TestConclave)`. */
export class TestConclave {
  private readonly values = new Map<string, ReadonlyMap<string, ConfigValue>>();
  private readonly releases = new Map<string, bigint>();
  private readonly publisher: ConclaveClient;

  constructor(
    /** The in-memory store. Use it to advance the clock, expire leases and simulate partitions. */
    readonly fake: FakeConclave,
    readonly app: string,
    readonly env: string,
  ) {
    this.publisher = fake.client();
  }

  /**
   * Releases a namespace (or `app/namespace` of another app). The given values are merged over those of the
   * last release; null removes a path. Resolves when refs, ConfigService and handlers have the new values.
   * Handlers with a `debounce` run when the test advances the clock.
   *
   * @throws InvalidArgumentError (rejects) that lists every value that cannot be in a document.
   */
  publish(namespace: string, values: TestValues): Promise<void> {
    return this.publishAll({ [namespace]: values });
  }

  /** Publishes several namespaces in one release. */
  async publishAll(changes: Readonly<Record<string, TestValues>>): Promise<void> {
    const documents = Object.entries(changes).map(([namespace, values]) => this.next(namespace, values));
    const about = { author: 'test', comment: '', createdAt: this.fake.clock.wall() };
    const rows = publicationRows(documents, about);
    await this.publisher.kv
      .txn()
      .do(...rows.map(({ key, value }) => op.put(key, value)))
      .commit();
    await this.fake.settle();
  }

  /**
   * Runs a `@CronOnce` or `@LeaderCron` job as if its next due time had come, without moving the clock. It settles like
   * the method, and resolves to undefined if another application of the same fake has claimed the run.
   *
   * @param job the job's `name`, or `Class.method`.
   * @throws InvalidArgumentError (rejects) for an unknown job.
   */
  async fireCron(job: string): Promise<unknown> {
    const fire = cronRunners.get(this);
    if (fire === undefined)
      throw new InvalidArgumentError('fireCron() needs an application; use module.get(TestConclave)');
    return fire(job);
  }

  private next(namespace: string, changes: TestValues): PublishedDocument {
    const ref: NamespaceRef = namespace.includes('/') ? parseRef(namespace) : { app: this.app, namespace };
    const name = formatRef(ref);
    const before = this.values.get(name) ?? new Map<string, ConfigValue>();
    const values = withChanges(before, changes, namespace);
    publishListeners.get(this)?.(name, before, values);
    const basedOn = this.releases.get(name) ?? 0n;
    this.values.set(name, values);
    this.releases.set(name, basedOn + 1n);
    const content = documentOf(values, namespace);
    const sha256 = createHash('sha256').update(content).digest('hex');
    return { id: { ...ref, env: this.env }, number: basedOn + 1n, basedOn, format: 'json', content, sha256 };
  }
}
