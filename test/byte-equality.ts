// Lets `toEqual` compare byte arrays natively. By default it visits each byte twice, as an item and as a property.
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'vitest';

/** Accepts only what Vitest would accept too, and leaves every difference to it. */
function haveSameBytes(a: unknown, b: unknown): true | undefined {
  return a instanceof Uint8Array && isDeepStrictEqual(a, b) ? true : undefined;
}

// This setup file runs again for the next spec of the same worker, which keeps its testers.
const isAdded = Symbol.for('conclave/byte-equality');
if (!Reflect.has(globalThis, isAdded)) expect.addEqualityTesters([haveSameBytes]);
Reflect.set(globalThis, isAdded, true);
