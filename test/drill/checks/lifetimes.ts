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

/** The pods that a crashing topic has ended by this time, if its outage still lasts. */
export function crashedPods({ outages, kills }: History, at: number): string[] {
  const from = outages.find((each) => each.from <= at && at <= each.to)?.from ?? Infinity;
  return kills.filter((kill) => from <= kill.at && kill.at <= at).map(({ process }) => process.split('/')[0]);
}
