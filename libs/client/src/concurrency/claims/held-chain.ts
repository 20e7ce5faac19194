import { heldChainStorage } from '../../base/async-context.js';

/** One lock or leadership that a chain of calls holds. */
export interface HeldLink {
  readonly type: 'lock' | 'leadership';
  readonly name: string;
  /** The prefix of the queue in the store. */
  readonly prefix: string;
  readonly clusterId: bigint;
  /**
   * The client that holds it, compared by identity. Two clients of one process are known to use the same
   * cluster only by the cluster id.
   */
  readonly owner: object;
  readonly held: { isHeld(): boolean };
  /** Identifies the call of a leader's function that the chain comes from. */
  readonly call?: object | undefined;
}

interface Chain extends HeldLink {
  readonly outer: Chain | undefined;
}

const storage = heldChainStorage<Chain>;

/** Runs the function so that everything it calls and awaits counts as holding these as well. */
export function runHolding<T>(links: readonly HeldLink[], fn: () => T): T {
  const chains = storage();
  return chains.run(
    links.reduce<Chain | undefined>((outer, link) => ({ ...link, outer }), chains.getStore()),
    fn,
  );
}

/**
 * Runs a function whose chain can get a lock later. Once a call under a lock has called `join`, everything that the
 * function continues with counts as holding that lock too.
 */
export function runJoinable<T>(fn: (join: () => void) => T): T {
  const chains = storage();
  // This link matches no lock. It only marks where the later ones are inserted.
  const gap = { held: { isHeld: () => false }, outer: chains.getStore() } as Chain;
  const join = (): void => {
    const innermost = chains.getStore();
    for (let link = innermost; link !== undefined && link.held === innermost?.held; link = link.outer)
      Object.assign(gap, { outer: { ...link, outer: gap.outer } });
  };
  return chains.run(gap, fn, join);
}

/**
 * True when the calling chain already holds a place in this queue, through the same client or the same
 * cluster.
 */
export function holdsAlready(owner: object, prefix: string, clusterId: bigint | undefined): boolean {
  for (let link = storage().getStore(); link !== undefined; link = link.outer) {
    const isSameStore = link.owner === owner || (clusterId !== undefined && link.clusterId === clusterId);
    if (isSameStore && link.prefix === prefix && link.held.isHeld()) return true;
  }
  return false;
}

/** The innermost lock or leadership of this type and name that the calling chain holds. */
export function heldByChain(type: HeldLink['type'], name: string | undefined): HeldLink['held'] | undefined {
  for (let link = storage().getStore(); link !== undefined; link = link.outer) {
    if (link.type === type && (name === undefined || link.name === name)) return link.held;
  }
  return undefined;
}

/** The calls under this handle that the caller comes from, the innermost first. */
export function callsInChain(held: HeldLink['held']): readonly object[] {
  const calls: object[] = [];
  for (let link = storage().getStore(); link !== undefined; link = link.outer)
    if (link.held === held && link.call !== undefined) calls.push(link.call);
  return calls;
}

/** True when the caller runs under this very handle. */
export function isInChain(held: HeldLink['held']): boolean {
  for (let link = storage().getStore(); link !== undefined; link = link.outer)
    if (link.held === held) return true;
  return false;
}
