import { ProtocolError } from '@conclave/protocol';

/** scheme://host:port, the form of peer URLs. Hosts are names, IPv4 addresses or [IPv6] addresses. */
const peerUrl = /^(https?|unixs?):\/\/([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.%]+\]):(\d{1,5})$/;

/**
 * Checks the peer URLs of a request and returns them sorted, as etcd stores them.
 *
 * @throws ProtocolError MemberBadURLs when there is none, or one is not scheme://host:port.
 */
export function normalisedUrls(urls: readonly string[]): string[] {
  const isGood = (url: string): boolean => {
    const port = Number(peerUrl.exec(url)?.[3] ?? Number.NaN);
    return port >= 0 && port <= 65_535;
  };
  const trimmed = urls.map((url) => url.trim());
  if (trimmed.length === 0 || !trimmed.every(isGood)) throw ProtocolError.of('MemberBadURLs');
  return trimmed.sort();
}

/** True when both lists name the same URLs. `localhost` and 127.0.0.1 are the same. */
export function isSameUrls(left: readonly string[], right: readonly string[]): boolean {
  const normal = (urls: readonly string[]): string =>
    urls
      .map((url) => url.toLowerCase().replace(/\/$/, '').replace('://localhost:', '://127.0.0.1:'))
      .sort()
      .join(' ');
  return normal(left) === normal(right);
}
