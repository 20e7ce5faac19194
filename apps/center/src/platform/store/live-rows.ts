import { type Revision, type StateView } from '@conclave/client';
import {
  type AppRow,
  type CenterKey,
  centerPrefixes,
  type ConfigKey,
  type CurrentRow,
  decodeApp,
  decodeCurrent,
  decodeDraft,
  decodeEnv,
  decodeGray,
  decodeNamespace,
  decodeShard,
  decodeTombstone,
  decodeTrial,
  type DraftRow,
  type EnvRow,
  type GrayRow,
  type InstanceRow,
  type NamespaceRow,
  parseCenterKey,
  parseKey,
  parseShardKey,
  rolloutOfRule,
  type ShardSet,
  type TombstoneRow,
  type TrialRow,
} from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import {
  combineLatest,
  filter,
  firstValueFrom,
  map,
  mergeMap,
  type Observable,
  race,
  Subject,
  tap,
  throwError,
} from 'rxjs';
import { Jobs } from '../jobs/jobs.js';
import { CenterClock, StoreClient } from '../runtime/runtime.js';
import { after } from '../runtime/timing.js';
import { decodeReport } from './instance-reports.js';
import { storeTimeout } from './store-errors.js';

type KeyOf<Kind> = Extract<ConfigKey | CenterKey, { readonly kind: Kind }>;

/** A row with the meaning of its key. */
export type LiveRow =
  | { readonly key: KeyOf<'current'>; readonly row: CurrentRow }
  | { readonly key: KeyOf<'gray'>; readonly row: GrayRow }
  | { readonly key: ShardSet & { readonly kind: 'shard' }; readonly row: readonly string[] }
  | { readonly key: KeyOf<'instance'>; readonly row: InstanceRow }
  | { readonly key: KeyOf<'draft'>; readonly row: DraftRow }
  | { readonly key: KeyOf<'app'>; readonly row: AppRow }
  | { readonly key: KeyOf<'env'>; readonly row: EnvRow }
  | { readonly key: KeyOf<'namespace'>; readonly row: NamespaceRow }
  | { readonly key: KeyOf<'tombstone'>; readonly row: TombstoneRow }
  | { readonly key: KeyOf<'trial'>; readonly row: TrialRow };

export const instanceRoot = '/conclave/instances/';

/** The prefixes of the rows that are kept in memory. Releases and the audit are read on request. */
const prefixes = {
  config: '/conclave/config/',
  drafts: centerPrefixes.drafts,
  catalogue: '/conclave/meta/',
  instances: instanceRoot,
  trials: centerPrefixes.trials,
} as const;

export type RowFamily = keyof typeof prefixes;
export const rowFamilies = Object.keys(prefixes) as readonly RowFamily[];

/** How long a request waits for rows that have not arrived yet. */
const patienceMs = 5_000;

/**
 * The rows for lists, kept in memory and up to date: current and gray releases, drafts, names and instances.
 * A request after a write names the write's revision, so its answer includes the write.
 */
@Injectable()
export class LiveRows implements OnModuleInit {
  private readonly states: ReadonlyMap<RowFamily, Observable<StateView<LiveRow>>>;
  private readonly changes = new Subject<readonly [RowFamily, StateView<LiveRow>]>();
  private readonly listed = new WeakMap<object, readonly LiveRow[]>();

  constructor(
    client: StoreClient,
    private readonly jobs: Jobs,
    private readonly clock: CenterClock,
  ) {
    const codec = { decode: (value: Uint8Array, key: string) => rowOf(key, new TextDecoder().decode(value)) };
    this.states = new Map(
      Object.entries(prefixes).map(([family, prefix]) => [
        family as RowFamily,
        // Rows that this program cannot read are left out of the lists.
        client.watch.state(prefix, { codec, onInvalid: () => undefined }),
      ]),
    );
  }

  /** Starts to follow the store, so that the first request need not wait. */
  onModuleInit(): void {
    const views = rowFamilies.map((family) =>
      this.views$(family).pipe(tap((view) => this.changes.next([family, view]))),
    );
    this.jobs.add({ name: 'watches', trigger: () => combineLatest(views).pipe(map(() => [])) });
  }

  /** Emits the keys of each change. It never fails, because the watch resumes after an error. */
  changedKeys$(family: RowFamily): Observable<ReadonlySet<string>> {
    return this.changes$(family).pipe(map(({ changed }) => changed));
  }

  /** Like {@link changedKeys$}, with the whole view. */
  changes$(family: RowFamily): Observable<StateView<LiveRow>> {
    return this.changes.pipe(
      filter(([each]) => each === family),
      map(([, view]) => view),
    );
  }

  /** Emits every view of a family of rows, beginning with the newest one. */
  views$(family: RowFamily): Observable<StateView<LiveRow>> {
    return this.states.get(family)!;
  }

  /**
   * Returns the rows of a family. The array is the same object until a row changes, so it can key a cache.
   * A gray rule lists its whole cohort, including the instances in shards.
   *
   * @param atLeast the revision of a write that the rows must include.
   * @throws CenterError `unavailable` (rejects) when the rows do not arrive in time.
   */
  async read(family: RowFamily, atLeast: Revision = 0n): Promise<readonly LiveRow[]> {
    const { entries } = await this.view(family, atLeast);
    const rows =
      this.listed.get(entries) ??
      (family === 'config' ? withWholeCohorts(entries) : Array.from(entries.values(), ({ value }) => value));
    this.listed.set(entries, rows);
    return rows;
  }

  /** The rows as stored, with keys and revisions. */
  async view(family: RowFamily, atLeast: Revision = 0n): Promise<StateView<LiveRow>> {
    const rows$ = this.views$(family).pipe(filter(({ revision }) => revision >= atLeast));
    const late$ = after(this.clock, patienceMs).pipe(mergeMap(() => throwError(storeTimeout)));
    return firstValueFrom(race(rows$, late$));
  }
}

function withWholeCohorts(entries: StateView<LiveRow>['entries']): readonly LiveRow[] {
  const sharded = new Map<string, string[]>();
  for (const { value, modRevision } of entries.values()) {
    if (!isOfKind(value, 'shard')) continue;
    const step = `${value.key.rollout} ${modRevision}`;
    if (!sharded.has(step)) sharded.set(step, []);
    sharded.get(step)!.push(...value.row);
  }
  return Array.from(entries.values(), ({ value, modRevision }) => {
    if (!isOfKind(value, 'gray') || value.row.cohort === undefined) return value;
    const { key, row } = value;
    const instances = [
      ...(row.match.instances ?? []),
      ...(sharded.get(`${rolloutOfRule(key.rule)} ${modRevision}`) ?? []),
    ];
    return { key, row: { ...row, match: { instances } } };
  });
}

function rowOf(key: string, text: string): LiveRow {
  const parsed = parseKey(key) ?? parseShardKey(key) ?? parseCenterKey(key);
  switch (parsed?.kind) {
    case 'current':
      return { key: parsed, row: decodeCurrent(text) };
    case 'gray':
      return { key: parsed, row: decodeGray(text, parsed.rule) };
    case 'shard':
      return { key: parsed, row: decodeShard(text) };
    case 'instance':
      return { key: parsed, row: decodeReport(text) };
    case 'draft':
      return { key: parsed, row: decodeDraft(text) };
    case 'app':
      return { key: parsed, row: decodeApp(text) };
    case 'env':
      return { key: parsed, row: decodeEnv(text) };
    case 'namespace':
      return { key: parsed, row: decodeNamespace(text) };
    case 'tombstone':
      return { key: parsed, row: decodeTombstone(text) };
    case 'trial':
      return { key: parsed, row: decodeTrial(text) };
    case 'release':
    case 'audit':
    case undefined:
      throw new Error(`${key} is no row that is kept`);
  }
}

type RowKind = LiveRow['key']['kind'];

type RowOf<Kind extends RowKind> = Extract<LiveRow, { readonly key: { readonly kind: Kind } }>;

function isOfKind<Kind extends RowKind>(row: LiveRow, kind: Kind): row is RowOf<Kind> {
  return row.key.kind === kind;
}

export function ofKind<Kind extends RowKind>(rows: readonly LiveRow[], kind: Kind): readonly RowOf<Kind>[] {
  return rows.filter((row) => isOfKind(row, kind));
}
