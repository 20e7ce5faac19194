import { type KeyChange, type RevisionBatch, type WatchOptions } from '@conclave/client';
import { filter, map, type Observable, tap } from 'rxjs';
import { type History, type Position, type Row, type State } from '../history.js';
import { keys } from '../keys.js';
import {
  type Context,
  endsAtDenial,
  isSame,
  Recording,
  show,
  type Subscriber,
  textOf,
} from './subscriber.js';

interface Change {
  readonly key: string;
  /** Undefined for a deletion. */
  readonly text: string | undefined;
}

interface Batch extends Omit<RevisionBatch, 'changes'> {
  readonly changes: readonly (Change & { readonly prev: string | undefined })[];
}

export function watchEvents(context: Context): Subscriber {
  return changes(context, (key, options) => context.client.watch.events(key, options));
}

export function watchSignals(context: Context): Subscriber {
  let state = 'unknown';
  const subscriber = changes(context, (key, options) =>
    context.client.watch.open(key, options).pipe(
      tap(({ kind }) => (state = kind === 'batch' ? state : kind)),
      filter((signal) => signal.kind === 'batch'),
      map(({ batch }) => batch),
    ),
  );
  return { ...subscriber, lag: () => (state === 'live' ? subscriber.lag() : `its state stays ${state}`) };
}

function changes(
  context: Context,
  watch: (key: string, options: WatchOptions) => Observable<RevisionBatch>,
): Subscriber {
  const options = optionsOf(context);
  const key = options.prefix === true ? keys.plain : `${keys.plain}k0`;
  const recording = new Recording(watch(key, options).pipe(map(batchOf)));
  const model = new WatchModel(context.history, context.subscribedAt, key, options);
  return {
    recording,
    options,
    mayEndWith: endsAtDenial(context),
    wrongEmission: () =>
      recording.values.length === 0 || model.positionsAfter(recording.values).length > 0
        ? undefined
        : `the store had other changes than ${show(recording.values)}`,
    lag: () => {
      const isWaiting = options.initial === true && recording.values.length === 0;
      const isCurrent = model.positionsAfter(recording.values).some((each) => model.isCurrent(each));
      return isCurrent && !isWaiting ? undefined : `changes are missing after ${show(recording.last)}`;
    },
  };
}

function optionsOf({ chance, subscribedAt, history }: Context): WatchOptions {
  const { generation, revision } = subscribedAt;
  const oldest = history.states.find((state) => state.generation === generation)?.revision ?? revision;
  const past = oldest + BigInt(chance.below(Number(revision - oldest) + 1));
  const starts = [past, revision, revision, revision + 4n].map((each) => ({ fromRevision: each + 1n }));
  return {
    ...chance.pick<WatchOptions>([{}, { fromRevision: 0n }, { initial: true }, ...starts]),
    ...chance.pick<WatchOptions>([{}, {}, {}, { filter: ['put'] }, { filter: ['delete'] }]),
    prefix: chance.chance(0.7),
    prevKv: chance.chance(0.3),
    progress: chance.chance(0.3),
    trackKeys: chance.chance(0.7),
  };
}

function batchOf(batch: RevisionBatch): Batch {
  const plain = (change: KeyChange): Batch['changes'][number] => ({
    key: change.key,
    text: change.type === 'put' ? textOf(change.value) : undefined,
    prev: change.prev && textOf(change.prev),
  });
  return { ...batch, changes: batch.changes.map(plain) };
}

/** A watch's position is not always visible, so the model tracks all positions that explain the batches so far. */
class WatchModel {
  private readonly hasPuts: boolean;
  private readonly hasDeletes: boolean;
  /** 0n means from now on. */
  private readonly fromRevision: bigint;

  constructor(
    private readonly history: History,
    private readonly subscribedAt: Position,
    private readonly key: string,
    private readonly options: WatchOptions,
  ) {
    this.hasPuts = options.filter?.includes('put') ?? true;
    this.hasDeletes = options.filter?.includes('delete') ?? true;
    this.fromRevision = options.fromRevision ?? 0n;
  }

  positionsAfter(batches: readonly Batch[]): readonly Position[] {
    const { history, subscribedAt } = this;
    const { fromRevision } = this;
    let positions: readonly Position[] =
      fromRevision === 0n
        ? history.beginnings(subscribedAt)
        : [{ ...subscribedAt, revision: fromRevision - 1n }];
    for (const [index, batch] of batches.entries()) {
      const before = positions;
      positions = history.states.filter(
        (state) =>
          state.revision === batch.revision &&
          before.some((from) => this.leads(batch, from, state, index === 0)),
      );
    }
    return positions;
  }

  isCurrent(position: Position): boolean {
    const { history } = this;
    return position.generation === history.last.generation && this.areQuiet(history.after(position));
  }

  private leads(batch: Batch, from: Position, to: State, isFirst: boolean): boolean {
    if ((batch.cause === 'initial') !== (isFirst && this.options.initial === true)) return false;
    if (batch.complete && !isSame(putsOf(batch.changes), putsOf(this.rowsOf(to)))) return false;
    const isLater = to.generation === from.generation && to.revision > from.revision;
    switch (batch.cause) {
      case 'initial':
        return batch.complete === this.hasPuts;
      case 'store-replaced':
        return to.generation > 0 && (isFirst || from.generation === 0) && batch.complete === this.hasPuts;
      case 'resync':
        return isLater && (batch.complete || this.isDifference(batch, from, to));
      case 'change':
        return isLater && this.isNextChange(batch, from, to);
    }
  }

  private isNextChange({ changes }: Batch, from: Position, to: State): boolean {
    const skipped = this.history.after(from).filter(({ revision }) => revision < to.revision);
    const before = this.rowsBefore(to);
    const hasRightPrev = ({ key, prev }: Batch['changes'][number]): boolean =>
      prev === undefined ||
      (this.options.prevKv === true && before.some((row) => row.key === key && row.text === prev));
    const expected = this.difference(before, this.rowsOf(to));
    return (
      this.areQuiet(skipped) &&
      (changes.length > 0 || this.options.progress === true) &&
      changes.every(hasRightPrev) &&
      isSame([putsOf(changes), deletesOf(changes)], [putsOf(expected), deletesOf(expected)])
    );
  }

  private isDifference({ changes }: Batch, from: Position, to: State): boolean {
    const rows = this.rowsOf(to);
    const expected = this.difference(this.rowsOf(this.history.at(from)), rows);
    const deleted = deletesOf(changes);
    // Without its keys, a watch that omits puts can report neither the deletions nor the remaining keys.
    const knowsKeys = this.hasPuts || (this.options.trackKeys === true && this.fromRevision === 0n);
    return (
      isSame(putsOf(changes), putsOf(expected)) &&
      !rows.some(({ key }) => deleted.includes(key)) &&
      (!knowsKeys || deletesOf(expected).every((key) => deleted.includes(key)))
    );
  }

  private areQuiet(states: readonly State[]): boolean {
    return states.every((state) => this.difference(this.rowsBefore(state), this.rowsOf(state)).length === 0);
  }

  private difference(before: readonly Row[], after: readonly Row[]): readonly Change[] {
    const puts = after.filter(
      (row) => !before.some((old) => old.key === row.key && old.modRevision === row.modRevision),
    );
    const deleted = before.filter((old) => !after.some((row) => row.key === old.key));
    const deletes = deleted.map(({ key }) => ({ key, text: undefined }));
    return [...(this.hasPuts ? puts : []), ...(this.hasDeletes ? deletes : [])];
  }

  private rowsBefore({ generation, revision }: State): readonly Row[] {
    return this.rowsOf(this.history.at({ generation, revision: revision - 1n }));
  }

  private rowsOf(state: State | undefined): readonly Row[] {
    return state?.rows.filter(({ key }) => key.startsWith(this.key)) ?? [];
  }
}

function putsOf(changes: readonly Change[]): readonly string[] {
  return changes.flatMap(({ key, text }) => (text === undefined ? [] : `${key}=${text}`)).sort();
}

function deletesOf(changes: readonly Change[]): readonly string[] {
  return changes.flatMap(({ key, text }) => (text === undefined ? key : [])).sort();
}
