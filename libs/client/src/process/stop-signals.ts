export const stopSignals: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGINT'];

const ours = Symbol.for('@conclave/client/signal-listener');

/** Whether the application or one of its libraries listens. The SDK's own listeners do not count. */
export function isHandled(signal: NodeJS.Signals): boolean {
  return process.listeners(signal).some((listener) => !(ours in listener));
}

/** The listener is removed before the others run, because some of them exit only if they are the last one. */
export function listenFirst(signal: NodeJS.Signals, listener: NodeJS.SignalsListener): void {
  process.prependOnceListener(signal, Object.assign(listener, { [ours]: true }));
}

const observers = new Set<() => void>();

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

function onListeners(event: string | symbol, listener: object): void {
  if (!stopSignals.includes(event as NodeJS.Signals) || ours in listener) return;
  update();
  // `newListener` is emitted before the listener is added.
  queueMicrotask(update);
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
