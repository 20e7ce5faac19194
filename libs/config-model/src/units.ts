// Durations and sizes, as the SDK, the CLI and the server read and print them.
import parseLeniently from 'parse-duration';
import prettyBytes from 'pretty-bytes';
import prettyMs from 'pretty-ms';

export const unitMs = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 } as const;

/** The syntax of etcd's flags, plus days and spaces. The library alone would skip whatever it does not know. */
const duration = /^(?:0|[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+) ?(?:[mun\u00b5\u03bc]s|[dhms]) ?)+)$/;

/**
 * Parses `500ms`, `1.5h` or `1d 2h30m` into milliseconds, or returns undefined. The result can be negative or have a
 * fraction, so the caller checks its limits, and then rounds.
 *
 * @param bareUnit the unit of a number that has none. Without it, only `0` needs no unit.
 */
export function parseDuration(text: string, bareUnit = ''): number | undefined {
  const complete = /^[\d.]+$/.test(text) ? text + bareUnit : text;
  // etcd accepts two signs for micro, and the library only one.
  return duration.test(complete) ? parseLeniently(complete.replaceAll('\u03bc', 'u'))! : undefined;
}

/** Formats whole milliseconds so that `parseDuration` reads them back: `100ms`, `1.5s`, `1h 30m`. */
export function formatDuration(ms: number): string {
  const secondsDecimalDigits = ms % 100 === 0 ? 1 : 3;
  return ms === 0 ? '0s' : prettyMs(ms, { hideYear: true, secondsDecimalDigits });
}

/** Formats a measured time in its two largest units, and cuts off the rest: `0s`, `29s`, `1d 2h`. */
export function formatElapsed(ms: number): string {
  return ms < unitMs.s ? '0s' : prettyMs(ms, { hideYear: true, secondsDecimalDigits: 0, unitCount: 2 });
}

/** Formats a size with three significant digits: `512 B`, `1.5 KiB`, `2 GiB`. */
export function formatBytes(bytes: number | bigint): string {
  return prettyBytes(bytes, { binary: true });
}
