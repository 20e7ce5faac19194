import { etcdserverpb as pb } from '@conclave/protocol';
import { Chance } from '../../compat/chance.js';
import { type Call } from '../secured-user.js';
import { keyCount, keyOf, prefixOf } from './keys.js';
import { otherFloor as floor, prefixFloor, readFloor } from './shapes.js';

/** A load whose requests differ from each other, so that no answer can be the one before. */
export interface VariedLoad {
  readonly name: string;
  readonly floor: number;
  readonly next: (chance: Chance) => readonly [path: string, message: Uint8Array];
}

const inFlight = 50;
const value = Buffer.alloc(256, 0x63);
const writeShare = 0.1;

function rangeOf(fields: Partial<pb.RangeRequest>): readonly [string, Uint8Array] {
  return ['/etcdserverpb.KV/Range', pb.RangeRequest.encode(pb.RangeRequest.fromPartial(fields)).finish()];
}

function putOf(key: Buffer): readonly [string, Uint8Array] {
  return ['/etcdserverpb.KV/Put', pb.PutRequest.encode(pb.PutRequest.fromPartial({ key, value })).finish()];
}

function randomKey(chance: Chance): Buffer {
  return keyOf(chance.below(keyCount));
}

export const variedLoads: readonly VariedLoad[] = [
  { name: 'get of random keys', floor: readFloor, next: (chance) => rangeOf({ key: randomKey(chance) }) },
  {
    name: '90 gets to 10 puts of random keys',
    floor,
    next: (chance) =>
      chance.chance(writeShare) ? putOf(randomKey(chance)) : rangeOf({ key: randomKey(chance) }),
  },
  {
    name: 'random prefixes of 100 keys',
    floor: prefixFloor,
    next: (chance) => rangeOf(prefixOf(chance.below(keyCount), 100)),
  },
  {
    name: '90 random prefixes of 100 keys to 10 puts',
    floor,
    next: (chance) =>
      chance.chance(writeShare) ? putOf(randomKey(chance)) : rangeOf(prefixOf(chance.below(keyCount), 100)),
  },
  {
    name: 'delete and put of random keys in turn',
    floor,
    next: (chance) => {
      const key = randomKey(chance);
      if (chance.chance(0.5)) return putOf(key);
      const message = pb.DeleteRangeRequest.encode(pb.DeleteRangeRequest.fromPartial({ key })).finish();
      return ['/etcdserverpb.KV/DeleteRange', message];
    },
  },
];

/** Sends requests for some seconds, 50 at a time. Returns how many were answered in a second. */
export async function runVaried(
  call: Call,
  { next }: VariedLoad,
  seconds: number,
  seed: number,
): Promise<number> {
  const chance = new Chance(seed);
  const started = performance.now();
  const end = started + seconds * 1000;
  let answered = 0;
  const lane = async (): Promise<void> => {
    while (performance.now() < end) {
      await call(...next(chance));
      answered++;
    }
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return answered / ((performance.now() - started) / 1000);
}
