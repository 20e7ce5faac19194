export interface Row {
  readonly key: string;
  /** One character per byte. */
  readonly text: string;
  readonly createRevision: bigint;
  readonly modRevision: bigint;
}

/** A revision of one store. The generation is 0, and 1 after the store was replaced. */
export interface Position {
  readonly generation: number;
  readonly revision: bigint;
}

/** The whole store at one revision. */
export interface State extends Position {
  /** In the order of their keys. */
  readonly rows: readonly Row[];
}

export function isBefore(a: Position, b: Position): boolean {
  return a.generation === b.generation ? a.revision < b.revision : a.generation < b.generation;
}

export function rowOf({ rows }: State, key: string): Row | undefined {
  return rows.find((row) => row.key === key);
}

export function rowsUnder({ rows }: State, prefix: string): readonly Row[] {
  return rows.filter(({ key }) => key.startsWith(prefix));
}

/** The values of a lock's or an election's keys, oldest first. */
export function queueOf(state: State, prefix: string): readonly string[] {
  return [...rowsUnder(state, prefix)]
    .sort((a, b) => Number(a.createRevision - b.createRevision))
    .map(({ text }) => text);
}

/** The model: every state that the store has had, in order. It is read revision by revision, without any watch. */
export class History {
  readonly states: State[] = [];
  /** Set once the faults have stopped and all subscribers have caught up. Every subscription has begun by then. */
  settledAt: Position | undefined;

  get last(): State {
    return this.states[this.states.length - 1];
  }

  at({ generation, revision }: Position): State | undefined {
    return this.states.find((state) => state.generation === generation && state.revision === revision);
  }

  /** The later states of the same store. */
  after({ generation, revision }: Position): readonly State[] {
    return this.states.filter((state) => state.generation === generation && state.revision > revision);
  }

  /** The states at which a subscription "from now on" can have begun. */
  beginnings(subscribedAt: Position): readonly State[] {
    const latest = this.settledAt ?? this.last;
    return this.states.filter((state) => !isBefore(state, subscribedAt) && !isBefore(latest, state));
  }
}
