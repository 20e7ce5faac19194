export const unitMs = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 } as const;

/** The units below a millisecond are Go's, as in the flags of etcdctl and the server. Go has two signs for micro. */
const allUnitMs = { ...unitMs, ms: 1, us: 1e-3, '\u00b5s': 1e-3, '\u03bcs': 1e-3, ns: 1e-6 } as const;
type Unit = keyof typeof allUnitMs;

const amount = String.raw`\d+(?:\.\d*)?|\.\d+`;
const bareNumber = new RegExp(`^(?:${amount})$`);
const segment = new RegExp(`(?:^[+])?(${amount}) ?([mun\u00b5\u03bc]s|[dhms]) ?`, 'gy');

/**
 * Parses `500ms`, `1.5h` or `1d 2h30m` into milliseconds, or returns undefined. The caller checks its limits, and then rounds.
 *
 * @param bareUnit the unit of a number that has none. Without it, such a number is invalid.
 */
export function parseDuration(text: string, bareUnit?: Unit): number | undefined {
  if (bareUnit !== undefined && bareNumber.test(text)) return Number(text) * allUnitMs[bareUnit];
  let ms = 0;
  let parsedLength = 0;
  for (const [matched, count, unit] of text.matchAll(segment)) {
    ms += Number(count) * allUnitMs[unit as Unit];
    parsedLength += matched.length;
  }
  return text !== '' && parsedLength === text.length ? ms : undefined;
}
