import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { derivedSignalCount } from '../testing/signal-memory.js';
import { callSignal } from './call-signal.js';

/** Collects unreachable objects, and lets their finalizers run. Each finalizer can free further objects. */
async function collectGarbage(): Promise<void> {
  for (let round = 0; round < 5; round += 1) {
    await setImmediate();
    globalThis.gc?.();
    await setImmediate();
  }
}

describe('the signal of one call', () => {
  it.each(['lasting', 'own'] as const)('aborts with the reason of its %s source', (source) => {
    const sources = { lasting: new AbortController(), own: new AbortController() };
    const early = callSignal(sources.lasting.signal, sources.own.signal);
    sources[source].abort('stop');
    const late = callSignal(sources.lasting.signal, sources.own.signal);
    expect([early.reason, late.reason]).toEqual(['stop', 'stop']);
  });

  it('leaves nothing in the lasting signal once it is unreachable', async () => {
    const { signal } = new AbortController();
    for (let call = 0; call < 10; call += 1) callSignal(signal, new AbortController().signal);
    await collectGarbage();
    expect([getEventListeners(signal, 'abort').length, derivedSignalCount(signal)]).toEqual([0, 0]);
  });

  it('still aborts a listener that has outlived the call, and a signal that a running call has derived', async () => {
    const [lasting, running] = [new AbortController(), new AbortController()];
    let aborts = 0;
    callSignal(lasting.signal, new AbortController().signal).addEventListener('abort', () => (aborts += 1));
    const derived = AbortSignal.any([callSignal(lasting.signal, running.signal)]);
    await collectGarbage();
    lasting.abort();
    expect([aborts, derived.aborted, running.signal.aborted]).toEqual([1, true, false]);
  });
});
