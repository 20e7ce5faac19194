import { isIP } from 'node:net';
import { type Failure } from '@conclave/center-api';

/** HTTP's status for a request to a server that does not serve its host name. */
export const misdirectedStatus = 421;

/** The name in a Host header, without port and brackets, in lower case. */
function hostName(host: string | undefined): string | undefined {
  if (host === undefined || host === '') return undefined;
  const bracketed = /^\[([^\]]*)\](?::\d+)?$/.exec(host);
  return (bracketed?.[1] ?? host.replace(/:\d*$/, '')).toLowerCase();
}

export interface CenterHostRules {
  /** The names from `--host-whitelist`. `*` allows all. */
  readonly whitelist: readonly string[];
  /** The names that the server listens on or advertises. */
  readonly ownHosts: readonly string[];
  readonly requiresLogin: boolean;
}

/**
 * Decides whether a config center serves a request without TLS. Any web page can point its own DNS name at the
 * center, and is then on the center's origin (DNS rebinding). Without a login, only the name reveals that. Public DNS
 * cannot provide addresses, names without a dot, or names under `localhost`.
 */
export function isCenterHost(host: string | undefined, rules: CenterHostRules): boolean {
  const { whitelist, ownHosts, requiresLogin } = rules;
  if (whitelist.includes('*') || (requiresLogin && whitelist.length === 0)) return true;
  const name = hostName(host) ?? '';
  if (!name.includes('.') || name.endsWith('.localhost') || isIP(name) !== 0) return true;
  return [...whitelist, ...ownHosts].some((each) => each.toLowerCase() === name);
}

export function unknownHostFailure(host: string | undefined): Failure {
  return {
    code: 'forbidden',
    message: `the config center does not serve the host name "${hostName(host)}"; add the name to its --host-whitelist, or use its IP address`,
  };
}
