import { setFlagsFromString } from 'node:v8';

/**
 * The flag that makes V8's TurboFan compile a function after about an eighth of the usual number of calls. V8 prints an error
 * for an unknown flag, so releases other than that of Node.js 26 keep their default.
 */
export function optimizationFlag(release: string = process.versions.v8): string | undefined {
  return release.startsWith('14.') ? '--invocation-count-for-turbofan=375' : undefined;
}

/** With fewer clients, reconnecting is over before much is compiled. */
const fleetLeasesMin = 100;
/** The SDK's default lease TTL. */
const reconnectMs = 15_000;

/**
 * Most functions run once per request, so by default a member serves thousands of requests with slower code.
 *
 * @param leases the number at startup. Their holders reconnect against a deadline, and compiling the code for that
 * would almost double the member's CPU time.
 */
export function optimizeEarly(leases: number, setFlag: (flag: string) => void = setFlagsFromString): void {
  const flag = optimizationFlag();
  if (flag === undefined) return;
  if (leases < fleetLeasesMin) setFlag(flag);
  else setTimeout(() => setFlag(flag), reconnectMs).unref();
}
