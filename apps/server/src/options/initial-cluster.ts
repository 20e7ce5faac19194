import { isSameUrls } from '../engine/requests/cluster/peer-urls.js';
import { type HostUrl, parseHostUrl } from './listen-url.js';

/** The peer URLs by member name. Each list is sorted; the names are in the given order. */
export type InitialCluster = ReadonlyMap<string, readonly string[]>;

/**
 * Parses `name=url,name=url`. A member with several URLs occurs several times.
 *
 * @param mistakes receives a sentence for each pair that cannot be parsed.
 */
export function parseInitialCluster(text: string, mistakes: string[]): InitialCluster {
  const cluster = new Map<string, string[]>();
  for (const pair of text.split(',').map((part) => part.trim())) {
    if (pair === '') continue;
    const separator = pair.indexOf('=');
    const name = pair.slice(0, Math.max(separator, 0));
    if (name === '') {
      mistakes.push(`"${pair}" does not have the form name=http://host:port`);
      continue;
    }
    const url = parseHostUrl(pair.slice(separator + 1));
    if (typeof url === 'string') mistakes.push(url);
    else cluster.set(name, [...(cluster.get(name) ?? []), url.text].sort());
  }
  return cluster;
}

/** URLs that occur for more than one member. Members cannot share an address. */
export function sharedUrls(cluster: InitialCluster): readonly string[] {
  const owner = new Map<string, string>();
  const shared: string[] = [];
  for (const [name, urls] of cluster) {
    for (const url of urls) {
      if (owner.has(url)) shared.push(url);
      owner.set(url, name);
    }
  }
  return shared;
}

/** True when two sets of URLs name the same addresses. `localhost` and 127.0.0.1 count as equal. */
export function sameUrls(left: readonly string[], right: readonly Pick<HostUrl, 'text'>[]): boolean {
  return isSameUrls(
    left,
    right.map(({ text }) => text),
  );
}
