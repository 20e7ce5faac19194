// Keeps `process.nextTick` fast, which a server calls several times for each request.
//
// V8 discards the shape of Node.js's tick objects in a full collection that finds none alive. From then on, each tick
// is about five times as slow. The SDK provokes that: it connects while the application's heap is still growing.
// Recent versions of Node.js 26 create ticks from a class, and do not need this.
import { executionAsyncResource } from 'node:async_hooks';
import { withoutContext } from './async-context.js';

const kept: { tick?: object } = {};

/** Retains one tick object for the life of the process. */
export function keepTicksFast(): void {
  if (kept.tick === undefined) withoutContext(() => process.nextTick(keepCurrentTick));
}

function keepCurrentTick(): void {
  kept.tick = executionAsyncResource();
}
