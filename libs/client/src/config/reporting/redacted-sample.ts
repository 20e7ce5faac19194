import { type RequestSample, type RouteCounts, workKindOf } from '@conclave/config-model';

/** Removes secrets from all names in a sample. The kind of work stays, because the center compares by it. */
export function redactedSample(
  { counter, routes, work, calls, ms, latest, rebuilt }: RequestSample,
  redact: (name: string) => string,
): RequestSample {
  const nameOf = (name: string): string => {
    const kind = workKindOf(name);
    const from = kind === 'request' ? 0 : kind.length + 1;
    return name.slice(0, from) + redact(name.slice(from));
  };
  const rowOf = ([name, counts]: RouteCounts): RouteCounts => [nameOf(name), counts];
  return {
    counter,
    routes: routes.map(rowOf),
    work: work?.map(rowOf),
    calls: calls?.map(rowOf),
    ms,
    latest: latest?.map(rowOf),
    rebuilt: rebuilt?.map(({ name, ageMs, errorCodes }) => ({
      name: nameOf(name),
      ageMs,
      errorCodes: Object.fromEntries(
        Object.entries(errorCodes).map(([code, count]) => [redact(code), count]),
      ),
    })),
  };
}
