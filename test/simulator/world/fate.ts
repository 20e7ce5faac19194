import { type Random } from '../../../apps/server/src/engine/platform/random.js';
import { Chance } from '../../compat/chance.js';

function mix(a: number, b: number): number {
  let mixed = Math.imul(a ^ b, 0x9e3779b1);
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

const kinds = new Map<string, number>();

function hashOfKind(kind: string): number {
  let hash = kinds.get(kind);
  if (hash === undefined) {
    hash = 0x811c9dc5;
    for (let at = 0; at < kind.length; at++) hash = Math.imul(hash ^ kind.charCodeAt(at), 0x01000193);
    kinds.set(kind, hash);
  }
  return hash;
}

/**
 * All chance of one run, by address. The fate of an event depends only on its kind, its entity and its
 * counter. So if a run has one event less, all other events keep their fates.
 */
export class Fate {
  constructor(readonly seed: number) {}

  /** A uniform 32-bit number. */
  at(kind: string, entity: number, counter: number): number {
    return mix(mix(mix(this.seed >>> 0, hashOfKind(kind)), entity), counter + 1);
  }

  /** Returns a stream of numbers that belong together, such as those for the parts of one request. */
  draw(kind: string, entity = 0, counter = 0): Draw {
    return new Draw(this.at(kind, entity, counter));
  }

  below(bound: number, kind: string, entity: number, counter: number): number {
    return Math.floor((this.at(kind, entity, counter) / 2 ** 32) * bound);
  }

  chance(probability: number, kind: string, entity: number, counter: number): boolean {
    return probability > 0 && this.at(kind, entity, counter) / 2 ** 32 < probability;
  }
}

/** The stream of random numbers of one address. */
export class Draw extends Chance implements Random {
  /** A whole number from `low` to `high`, both included. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  uint64(): bigint {
    return (BigInt(this.below(2 ** 32)) << 32n) | BigInt(this.below(2 ** 32));
  }
}
