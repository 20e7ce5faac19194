import { type Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';

/**
 * The source of the center's IDs, tokens and keys. It must be unpredictable, except in a simulation.
 * Cipher nonces do not come from it, so that no source can make one repeat.
 */
export abstract class CenterRandom {
  abstract bytes(count: number): Buffer;
}

export const systemRandom: CenterRandom = { bytes: (count) => randomBytes(count) };
