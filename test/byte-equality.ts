// Lets `toEqual` compare byte arrays natively. By default it visits each byte twice, as an item and as a property.
import { Buffer } from 'node:buffer';
import { expect } from 'vitest';

/** Leaves all other values, and the differences between a Buffer and a Uint8Array, to Vitest. */
function haveSameBytes(a: unknown, b: unknown): boolean | undefined {
  if (!(a instanceof Uint8Array && b instanceof Uint8Array) || a.constructor !== b.constructor)
    return undefined;
  return Buffer.compare(a, b) === 0;
}

// This setup file runs again for the next spec of the same worker, which keeps its testers.
const isAdded = Symbol.for('conclave/byte-equality');
if (!Reflect.has(globalThis, isAdded)) expect.addEqualityTesters([haveSameBytes]);
Reflect.set(globalThis, isAdded, true);
