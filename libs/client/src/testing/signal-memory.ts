/** How many references `AbortSignal.any` has left in a signal. */
export function derivedSignalCount(signal: AbortSignal): number {
  const key = Object.getOwnPropertySymbols(signal).find((each) => each.description === 'kDependantSignals');
  if (key === undefined) throw new Error('this Node.js keeps combined signals in another way');
  return (Reflect.get(signal, key) as ReadonlySet<unknown> | undefined)?.size ?? 0;
}
