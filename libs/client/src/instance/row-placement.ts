import { byteLength, instanceKey } from '@conclave/config-model';
import { type Subscription } from 'rxjs';
import { type LeaseId, type Revision } from '../base/entry.js';
import { type Ending, marked } from '../base/exit/last-report.js';
import { type Clock } from '../base/runtime.js';
import { type Kv } from '../kv/kv.js';
import { compare, op } from '../kv/operations.js';
import { type RevisionBatch } from '../watch/revision-batch.js';
import { type Watches, type WatchOptions } from '../watch/watches.js';
import { type ConfigSettings } from '../config/model/config-options.js';
import { retriedWatch } from '../config/receiving/retried-watch.js';

interface PlacementDependencies {
  readonly kv: Kv;
  readonly clock: Clock;
  readonly watches: Watches;
  readonly settings: ConfigSettings;
}

/** A name has at most 255 bytes, and the suffix of an alias up to 17. */
const aliasStemBytesMax = 238;

/**
 * Gives each instance its own row, also when several have the same instance id.
 *
 * A new instance always takes the key of its id, so a restart replaces the row of a crashed process at once. A
 * running instance that loses the key moves its row to an alias, and moves back when the key is free.
 *
 * Invariant: an instance never overwrites a row that it knows to be another's, so instances do not take turns.
 */
export class RowPlacement {
  /** The key of the instance id. */
  readonly key: string;
  /** The lease of the row at `key` as last seen; undefined when there is no row. */
  private holder: LeaseId | undefined;
  /** The row of a lost lease may outlive the grant of the next one. */
  private ownLeases: readonly LeaseId[] = [];
  private isDisplaced = false;
  private hasAliasRow = false;
  /** The revision at which the last write went to the alias. No write of this client takes the key until it is deleted. */
  private aliasedAt: Revision | undefined;
  private ignoresPuts = false;
  private watching: Subscription | undefined;
  /** Credentials that may only write the row still report, but cannot notice another client. */
  private isDenied = false;

  /** @param misplaced is called when the row has to be written again. */
  constructor(
    private readonly context: PlacementDependencies,
    private readonly misplaced: () => void,
  ) {
    this.key = this.keyOf(context.settings.traits.instanceId);
  }

  /** True when the row is where it belongs. */
  get isSettled(): boolean {
    return this.holder !== undefined && this.isDisplaced === this.hasAliasRow;
  }

  /** The name in the key that has the row. */
  get name(): string {
    const { instanceId, alias } = this.context.settings.traits;
    return this.hasAliasRow ? (alias ?? instanceId) : instanceId;
  }

  async write(row: string, lease: LeaseId, signal: AbortSignal): Promise<void> {
    const { kv, settings } = this.context;
    const { key, holder } = this;
    this.aliasedAt = undefined;
    if (!this.ownLeases.includes(lease)) this.ownLeases = [lease, ...this.ownLeases.slice(0, 1)];
    const { alias } = settings.traits;
    if (alias === undefined || (!this.isDisplaced && !this.hasAliasRow)) {
      await kv.put(key, row, { lease, signal });
      if (this.watching !== undefined || signal.aborted) return;
      this.holder = lease;
      return this.watch();
    }
    const aliasKey = this.keyOf(alias);
    this.hasAliasRow = true;
    // The comparison needs the read permission that the watch was denied.
    if (this.isDenied) return void (await kv.put(aliasKey, row, { lease, signal }));
    const { succeeded, revision } = await kv
      .txn()
      .if(holder === undefined || this.isDisplaced ? compare.missing(key) : compare.lease(key).equals(holder))
      .do(op.put(key, row, { lease }), op.put(aliasKey, marked(row, 'stopping'), { lease }))
      .else(op.put(aliasKey, row, { lease }))
      .commit({ signal });
    // A second revision, because a row that ends without `stopping` counts as a missing instance.
    if (succeeded) await kv.delete(aliasKey, { signal });
    this.hasAliasRow = !succeeded;
    if (!succeeded) this.aliasedAt = revision;
    // A restore can remove the key without a deletion.
    else if (this.ignoresPuts && !signal.aborted) this.watch();
  }

  /** Records how the row ends, unless a successor has replaced it. */
  async markIfOwn(row: string, lease: LeaseId, ending: Ending): Promise<void> {
    const key = this.keyOf(this.name);
    await this.context.kv
      .txn()
      .if(compare.lease(key).equals(lease))
      .do(op.put(key, marked(row, ending), { lease }))
      .commit();
  }

  close(): void {
    this.watching?.unsubscribe();
  }

  private watch(): void {
    this.follow({ initial: true }, (batch) => this.onBatch(batch));
  }

  /** A displaced client ignores further writes of the key. Otherwise n clients would cost n² events. */
  private watchForDeletion(after: Revision): void {
    const options = { fromRevision: after + 1n, filter: ['delete'], trackKeys: false } as const;
    this.follow(options, ({ changes, cause }) => {
      if (cause !== 'change' || changes.length > 0) this.watch();
    });
  }

  private follow(options: WatchOptions, onBatch: (batch: RevisionBatch) => void): void {
    this.watching?.unsubscribe();
    this.ignoresPuts = options.filter !== undefined;
    const { watches, clock } = this.context;
    const signals$ = retriedWatch(watches.open(this.key, options), clock, () => (this.isDenied = true));
    this.watching = signals$.subscribe((signal) => {
      if (signal.kind !== 'stale') this.isDenied = false;
      if (signal.kind === 'batch') onBatch(signal.batch);
    });
  }

  private onBatch({ changes, complete, revision }: RevisionBatch): void {
    const last = changes.at(-1);
    if (last === undefined && !complete) return;
    this.holder = last?.type === 'put' ? (last.lease ?? 0n) : undefined;
    this.isDisplaced = this.holder !== undefined && !this.ownLeases.includes(this.holder);
    const { traits } = this.context.settings;
    // No gray rule can name the alias yet, so the releases that were chosen without it stay valid.
    if (this.isDisplaced) traits.alias ??= aliasOf(traits.instanceId, this.ownLeases[0] ?? 0n);
    if (!this.isSettled) this.misplaced();
    else if (this.isDisplaced && this.aliasedAt !== undefined && revision > this.aliasedAt)
      this.watchForDeletion(revision);
  }

  keyOf(instance: string): string {
    const { env, app } = this.context.settings;
    return instanceKey({ env, app, instance });
  }
}

/** Lease ids are unique in a cluster, so no other client has this name. */
function aliasOf(instanceId: string, lease: LeaseId): string {
  const stem = [...instanceId];
  while (byteLength(stem.join('')) > aliasStemBytesMax) stem.pop();
  return `${stem.join('')}.${BigInt.asUintN(64, lease).toString(16)}`;
}
