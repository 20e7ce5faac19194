/** How many references `AbortSignal.any` has left in a signal. */
export function derivedSignalCount(signal: AbortSignal): number {
  const key = Object.getOwnPropertySymbols(signal).find((each) => each.description === 'kDependantSignals');
  return key === undefined ? 0 : (Reflect.get(signal, key) as ReadonlySet<unknown>).size;
}
