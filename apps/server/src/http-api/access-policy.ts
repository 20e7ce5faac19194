import { isAddress, isLoopback } from '../options/listen-url.js';

/** The host names that the operator has listed, and those of the member's own URLs. */
export interface HostNames {
  readonly whitelist: readonly string[];
  readonly ownHosts: readonly string[];
}

export interface AccessRules {
  /** The origins whose pages may call this member, in addition to its own. `*` means all. */
  readonly cors: readonly string[];
  /** The host names in requests that are accepted. Empty means the default rule, `*` means all. */
  readonly hostWhitelist: readonly string[];
  /** The names of this member: the hosts of the URLs that it listens on and advertises. */
  readonly ownHosts: readonly string[];
  /** True when only processes of this machine can connect. */
  readonly isLoopbackOnly: boolean;
}

/** The data of a request that the policy checks. Header values are unchanged. */
export interface AccessRequest {
  readonly host: string | undefined;
  readonly origin: string | undefined;
  readonly isTls: boolean;
  /**
   * The host names that are accepted on a loopback listener: those of this member and those that containers use
   * for it, or any.
   */
  readonly names: 'containers' | 'any';
  /** True for probes and metrics scrapes, which the whitelist does not restrict. */
  readonly isProbe?: boolean;
}

export type AccessDecision =
  | {
      readonly kind: 'allowed';
      /** The value for `Access-Control-Allow-Origin`. */ readonly allowOrigin: string | undefined;
    }
  | { readonly kind: 'wrong-host' | 'wrong-origin' };

/** Names under which containers reach the machine that they run on. */
const containerNames = /^(?:host|gateway)\.(?:docker|containers)\.internal$/;

/**
 * Protects this member from foreign web pages that a browser on this machine or network may show
 * (CVE-2018-1098, CVE-2018-1099). A page may only call from a known origin. The name in a request must be one
 * of this member's names, which excludes names that an attacker's DNS points here. Programs send no `Origin`,
 * so that rule does not restrict them.
 */
export class AccessPolicy {
  private readonly ownHosts: ReadonlySet<string>;
  private readonly hosts: ReadonlySet<string>;
  private readonly origins: ReadonlySet<string>;

  constructor(private readonly rules: AccessRules) {
    this.ownHosts = new Set(rules.ownHosts.map((host) => host.toLowerCase()));
    this.hosts = new Set(rules.hostWhitelist.map((host) => host.toLowerCase()));
    this.origins = new Set(rules.cors.map((origin) => origin.toLowerCase().replace(/\/$/, '')));
  }

  decide({ host, origin, isTls, names, isProbe = false }: AccessRequest): AccessDecision {
    const name = hostName(host);
    if (!isTls && !this.allowsHost(name, names, isProbe)) return { kind: 'wrong-host' };
    if (origin === undefined)
      return { kind: 'allowed', allowOrigin: this.origins.has('*') ? '*' : undefined };
    if (this.origins.has('*')) return { kind: 'allowed', allowOrigin: '*' };
    const isAllowed = this.origins.has(origin.toLowerCase()) || this.isOwnOrigin(origin, host, name);
    return isAllowed ? { kind: 'allowed', allowOrigin: origin } : { kind: 'wrong-origin' };
  }

  /** For a delegate, which has its own rule for host names. */
  get hostNames(): HostNames {
    return { whitelist: this.rules.hostWhitelist, ownHosts: this.rules.ownHosts };
  }

  private allowsHost(name: string | undefined, names: AccessRequest['names'], isProbe: boolean): boolean {
    if (this.hosts.has('*')) return true;
    // HTTP/1.0 clients and probes send no Host header; browsers always do.
    if (name === undefined) return true;
    if (this.hosts.has(name) || this.isOwn(name)) return true;
    if (this.hosts.size > 0 && !isProbe) return false;
    if (!this.rules.isLoopbackOnly || names === 'any' || isAddress(name)) return true;
    return containerNames.test(name);
  }

  private isOwn(name: string): boolean {
    return isLoopback(name) || this.ownHosts.has(name);
  }

  /** True for a page that this member itself has served, under a name that is certainly its own. */
  private isOwnOrigin(origin: string, host: string | undefined, name: string | undefined): boolean {
    const authority = /^https?:\/\/([^/]+)$/i.exec(origin)?.[1]?.toLowerCase();
    if (name === undefined || authority !== host?.toLowerCase()) return false;
    return isAddress(name) || this.isOwn(name) || this.hosts.has(name);
  }
}

/** The name in a Host header, without port and brackets, in lower case. */
function hostName(host: string | undefined): string | undefined {
  if (host === undefined || host === '') return undefined;
  const bracketed = /^\[([^\]]*)\](?::\d+)?$/.exec(host);
  return (bracketed?.[1] ?? host.replace(/:\d*$/, '')).toLowerCase();
}
