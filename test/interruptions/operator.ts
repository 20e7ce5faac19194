import { type ConclaveClient, type LeaseId, type Operation } from '@conclave/client';
import { enableAuthentication, grantAccess, rootLogin } from './access.js';
import { type History, type Position, type Row } from './history.js';
import { invalid, keys, messageHeader } from './keys.js';
import { type Namespace, releaseKeyOf, releaseRow } from './releases.js';
import { type Write } from './scenario.js';
import { retried, type Sdk, type Site } from './sites/site.js';

/**
 * Everything outside the application, for one generation of the store: it writes keys, plays the config center and
 * other instances, and records the history. It uses only reads and transactions.
 */
export class Operator {
  private readonly client: ConclaveClient;
  private lease: LeaseId = 0n;
  private revision = 1n;
  private recorded = 0n;
  private compacted = 0n;
  private hasReleased = false;
  private written = 0;

  constructor(
    private readonly sdk: Sdk,
    private readonly site: Site,
    private readonly history: History,
    private readonly generation: number,
    private readonly hasAuthentication: boolean,
  ) {
    this.client = site.client('operator', {
      auth: hasAuthentication ? rootLogin : 'none',
      onWarning: () => undefined,
    });
  }

  /** The store has reached at least this revision. */
  get position(): Position {
    return { generation: this.generation, revision: this.revision };
  }

  /** @param unrecorded the number of revisions before the history begins. */
  async start(unrecorded: number): Promise<void> {
    await this.request(({ kv }) =>
      Promise.all(Array.from({ length: unrecorded }, () => kv.put('elsewhere', ''))),
    );
    if (this.hasAuthentication) {
      await this.request(enableAuthentication);
      await this.request(grantAccess);
    }
    this.lease = await this.request(({ leases }) => leases.grantOnce('1h'));
    this.recorded = (await this.currentRevision()) - 1n;
    await this.record();
  }

  request<T>(send: (client: ConclaveClient) => Promise<T>): Promise<T> {
    return this.site.operate(() => retried(this.site, 20, () => send(this.client)));
  }

  write(write: Write, key: number): Promise<void> {
    this.written += 1;
    // Every value is unique, so an emission identifies the write that it shows.
    return this.commit(this.operationsOf(write, key, 1_000 * this.generation + this.written));
  }

  /** Registers an instance under the ID of another one. */
  registerSuccessor(id: string): Promise<void> {
    return this.commit([this.instance(id, 'successor', true)]);
  }

  async compact(): Promise<void> {
    // A watch at the newest revision would survive the compaction.
    await this.write('put-elsewhere', 0);
    await this.write('put-elsewhere', 0);
    await this.record();
    const revision = this.recorded;
    await this.request(async ({ kv }) => {
      if (this.compacted === revision) return;
      this.compacted = revision;
      await kv.compact(revision);
    });
  }

  /** Adds all new revisions to the history. */
  async record(): Promise<void> {
    const { generation } = this;
    const current = await this.currentRevision();
    const revisions = Array.from(
      { length: Number(current - this.recorded) },
      (_, at) => this.recorded + BigInt(at + 1),
    );
    const states = await this.request(() =>
      Promise.all(
        revisions.map(async (revision) => ({ generation, revision, rows: await this.rowsAt(revision) })),
      ),
    );
    this.history.states.push(...states);
    this.recorded = current;
  }

  close(): Promise<void> {
    return this.site.complete(this.client.close());
  }

  private async currentRevision(): Promise<bigint> {
    this.revision = (await this.request(({ kv }) => kv.range('elsewhere'))).revision;
    return this.revision;
  }

  private async rowsAt(revision: bigint): Promise<readonly Row[]> {
    const { entries } = await this.client.kv.range('', { prefix: true, revision });
    return entries.map(({ key, value, createRevision, modRevision }) => {
      return { key, text: Buffer.from(value).toString('latin1'), createRevision, modRevision };
    });
  }

  private async commit(operations: readonly Operation[]): Promise<void> {
    const result = await this.request(({ kv }) =>
      kv
        .txn()
        .do(...operations)
        .commit(),
    );
    this.revision = result.revision;
  }

  private operationsOf(write: Write, key: number, value: number): readonly Operation[] {
    const { op } = this.sdk;
    const queues = [`${keys.mutex}${key}`, `${keys.rwlock}write/${key}-1`, `${keys.election}${key}`];
    switch (write) {
      case 'put':
        return [op.put(`${keys.plain}k${key}`, `v${value}`)];
      case 'put-invalid':
        return [op.put(`${keys.plain}k${key}`, `${invalid}${value}`)];
      case 'delete':
        return [op.delete(`${keys.plain}k${key}`)];
      case 'put-many':
        return [0, 1, 2].map((each) => op.put(`${keys.plain}k${each}`, `v${value}`));
      case 'put-elsewhere':
        return [op.put('elsewhere', `v${value}`)];
      case 'release-main':
        return this.release('main', value);
      case 'release-base':
        return this.release('base', value);
      case 'publish':
        return [op.put(`${keys.messages}${value}`, `${messageHeader}m${value}`)];
      case 'join-queues':
        return queues.map((name) => op.put(name, `other${value}`, { lease: this.lease }));
      case 'leave-queues':
        return queues.map((name) => op.delete(name));
      case 'register':
        return [this.instance(`other${key}`, `address${value}`, value % 3 > 0)];
      case 'deregister':
        return [op.delete(`${keys.instances}other${key}`)];
    }
  }

  /** A namespace cannot extend a base without a release, so a store's first release has both. */
  private release(name: Namespace, release: number): readonly Operation[] {
    const group: readonly Namespace[] = this.hasReleased ? [name] : ['base', 'main'];
    this.hasReleased = true;
    return group.map((each) => this.sdk.op.put(releaseKeyOf(each), releaseRow(each, release, group)));
  }

  private instance(id: string, address: string, healthy: boolean): Operation {
    const value = JSON.stringify({ v: 1, address, metadata: {}, healthy });
    return this.sdk.op.put(`${keys.instances}${id}`, value, { lease: this.lease });
  }
}
