// A member loads this at startup, so it imports no package.

/** The forward proxy for requests to sign-in providers and webhook receivers. */
export interface ProxySettings {
  /** It can contain a username and password. */
  readonly url: string;
  /** Hosts that are reached directly. A name includes its subdomains. */
  readonly bypass: readonly string[];
}

/** It does not quote the URL, which may contain a password. */
export function proxyUrlProblem(text: string): string | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.pathname + url.search + url.hash !== '/')
    return 'expected an http or https URL without a path, such as http://proxy.example.com:3128';
  try {
    proxyCredentialsOf(url);
    return undefined;
  } catch {
    return 'special characters in the username and password must be percent-encoded';
  }
}

/** `name:password`, or undefined without either. @throws URIError */
export function proxyCredentialsOf({ username, password }: URL): string | undefined {
  return username + password === '' ? undefined : decodeURIComponent(`${username}:${password}`);
}

export function proxyBypassProblem(hosts: readonly string[]): string | undefined {
  const wrong = hosts.find((host) => bypassedHostOf(host) === undefined);
  return wrong === undefined
    ? undefined
    : `'${wrong}' is not a host name or IP address; omit ports, wildcards and ranges`;
}

export function isProxied({ bypass }: ProxySettings, { hostname }: URL): boolean {
  return !bypass
    .map(bypassedHostOf)
    .some((host) => host !== undefined && `.${hostname}`.endsWith(`.${host}`));
}

/** In the form of `URL.hostname`. */
function bypassedHostOf(text: string): string | undefined {
  const host = /^[\da-f]*:[\da-f:]+$/i.test(text) ? `[${text}]` : text.replace(/^\./, '');
  const isValid = /^(?:[\w.-]+|\[[\da-f:]+\])$/i.test(host) && URL.canParse(`http://${host}`);
  return isValid ? new URL(`http://${host}`).hostname : undefined;
}
