export const stopSignals: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT'];

const ours = Symbol.for('@conclave/client/signal-listener');

interface StopState {
  isSignalled: boolean;
  /** Set by the preload, which handles the signals. Returns how much longer the store may delay a stop. */
  remainingMs?: () => number;
}

const slot = Symbol.for('@conclave/client/stop-state');
const holder = globalThis as { [slot]?: StopState };
/** All copies of the SDK share it. */
export const stopState: StopState = (holder[slot] ??= { isSignalled: false });

/** The `tsx` command hides its listener, and kills the process unless that listener responds within milliseconds. */
export function hasHiddenListener(signal: NodeJS.Signals): boolean {
  return process.rawListeners(signal).length > process.listeners(signal).length;
}

/** Whether the application or one of its libraries listens. The SDK's own listeners do not count. */
export function isHandled(signal: NodeJS.Signals): boolean {
  return process.listeners(signal).some((listener) => !(ours in listener));
}

/** The listener is removed before the others run, because some of them exit only if they are the last one. */
export function listenFirst(signal: NodeJS.Signals, listener: NodeJS.SignalsListener): void {
  process.prependOnceListener(signal, Object.assign(listener, { [ours]: true }));
}

const observers = new Set<() => void>();
let beforeDefault: (() => void) | undefined;

/**
 * Calls back at a stop signal, before the application's own listeners. Any listener disables the default of ending
 * the process, so this listens only while the application does. The result ends it.
 */
export function observeStopSignals(observer: () => void): () => void {
  if (observers.size === 0) process.on('newListener', onListeners).on('removeListener', onListeners);
  observers.add(observer);
  update();
  return () => {
    observers.delete(observer);
    if (observers.size === 0) process.off('newListener', onListeners).off('removeListener', onListeners);
    update();
  };
}

/**
 * Calls back at a stop signal without a listener, which then ends the process as usual. Undefined ends this. Use it
 * only together with {@link observeStopSignals}, which follows the application's listeners.
 */
export function catchUnhandledSignals(callback: (() => void) | undefined): void {
  beforeDefault = callback;
  updateUnhandled();
}

function updateUnhandled(): void {
  for (const signal of stopSignals) {
    if (beforeDefault === undefined || isHandled(signal)) process.off(signal, onUnhandled);
    else if (!process.listeners(signal).includes(onUnhandled)) listenFirst(signal, onUnhandled);
  }
}

/** Only a real signal comes with its number. With several copies of the SDK, the last one repeats the signal. */
function onUnhandled(signal: NodeJS.Signals, number?: number): void {
  if (number === undefined) return updateUnhandled();
  beforeDefault?.();
  if (process.rawListeners(signal).length === 0) process.kill(process.pid, signal);
}

function onListeners(event: string | symbol, listener: object): void {
  if (!stopSignals.includes(event as NodeJS.Signals) || ours in listener) return;
  update();
  // `newListener` is emitted before the listener is added.
  queueMicrotask(update);
  // Not at once, because an application removes its listener in order to repeat the signal.
  queueMicrotask(updateUnhandled);
}

function update(): void {
  for (const signal of stopSignals) {
    if (observers.size === 0 || !isHandled(signal)) process.off(signal, onSignal);
    else if (!process.listeners(signal).includes(onSignal)) listenFirst(signal, onSignal);
  }
}

function onSignal(): void {
  const all = [...observers];
  observers.clear();
  process.off('newListener', onListeners).off('removeListener', onListeners);
  update();
  for (const observer of all) observer();
}
