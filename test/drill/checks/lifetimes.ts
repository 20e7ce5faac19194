import { type History, type RowKind } from '../history.js';

/** When each process reached a phase. The time is Infinity if it never did. */
export type Lifetimes = Readonly<
  Record<'started' | 'stopping' | 'killed' | 'crashed', (process: string | undefined) => number>
>;

export function lifetimesOf({ rows, kills, crashes }: History): Lifetimes {
  const lookup =
    (events: readonly { process: string; at: number }[]) =>
    (name: string | undefined): number =>
      events.find(({ process }) => process === name)?.at ?? Infinity;
  const ofKind = (wanted: RowKind) => lookup(rows.filter(({ kind }) => kind === wanted));
  return {
    started: ofKind('started'),
    stopping: ofKind('stopping'),
    killed: lookup(kills),
    crashed: lookup(crashes),
  };
}
