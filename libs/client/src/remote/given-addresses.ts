import { BehaviorSubject, isObservable, type Observable, tap } from 'rxjs';
import { type GivenAddresses } from '../base/host.js';
import { isAddress, parseEndpoint } from './connection/endpoint.js';

type EndpointSource = readonly string[] | Observable<readonly string[]>;

/** Earlier addresses of a changing list are forgotten beyond this number. */
const rememberedMax = 32;

/**
 * Records the addresses of a client's endpoints. The client must connect with the returned `endpoints`, because a second
 * subscription to an Observable could repeat its lookup.
 */
export function recordAddresses(source: EndpointSource): {
  readonly endpoints: EndpointSource;
  readonly addresses: GivenAddresses;
} {
  const addresses = new BehaviorSubject(isObservable(source) ? undefined : addressesOf(source));
  const record = (list: readonly string[]): void => {
    const emitted = addressesOf(list);
    const known = addresses.value ?? [];
    if (emitted.every((address) => known.includes(address))) return;
    addresses.next([...new Set([...emitted, ...known])].slice(0, Math.max(rememberedMax, emitted.length)));
  };
  return { endpoints: isObservable(source) ? source.pipe(tap(record)) : source, addresses };
}

function addressesOf(endpoints: readonly string[]): readonly string[] {
  return endpoints
    .filter(isAddress)
    .map(parseEndpoint)
    .map(({ host, port }) => {
      const name = host.toLowerCase();
      return `${name.includes(':') ? `[${name}]` : name}:${port}`;
    });
}
