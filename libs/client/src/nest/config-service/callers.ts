/** Enough for a hook that reads through a few services. */
const framesMax = 40;

/**
 * The names of the classes and functions that are running, including those that await the current one, outermost first.
 * All providers share one ConfigService, so only the call stack shows which of them reads.
 */
export function callers(): readonly string[] {
  const { stackTraceLimit } = Error;
  const prepare: unknown = Reflect.get(Error, 'prepareStackTrace');
  const holder: { stack?: unknown } = {};
  try {
    // With frozen intrinsics, these fail without an error, and the callers stay unknown.
    Reflect.set(Error, 'stackTraceLimit', framesMax);
    Reflect.set(Error, 'prepareStackTrace', (_: Error, sites: readonly NodeJS.CallSite[]) => sites);
    Error.captureStackTrace(holder, callers);
    const sites = Array.isArray(holder.stack) ? (holder.stack as NodeJS.CallSite[]) : [];
    return sites.flatMap((site) => [site.getFunctionName() ?? [], site.getTypeName() ?? []].flat()).reverse();
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    Reflect.set(Error, 'prepareStackTrace', prepare);
  }
}
