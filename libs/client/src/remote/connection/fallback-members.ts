import { parseEndpoint } from './endpoint.js';

/** Hosts that lead to the machine of whichever process connects to them. */
const ownMachine = /^(localhost|127(\.\d+){3}|0\.0\.0\.0|::1?)$/;

/**
 * The discovered members that a client tries after its given endpoints have failed.
 *
 * A round gets only one of them, in turn. Behind a proxy, none may be reachable, and each would delay the next
 * attempt at the proxy by the dial timeout.
 */
export class FallbackMembers {
  private urls: readonly string[] = [];
  /** Starts at a random place, so that the clients of a lost member spread over the others. */
  private turn: number | undefined;

  constructor(private readonly random: () => number) {}

  get all(): readonly string[] {
    return this.urls;
  }

  get size(): number {
    return this.urls.length;
  }

  /** Keeps the advertised URLs that differ from the given ones, and do not lead to this machine by accident. */
  replace(advertised: readonly string[], given: readonly string[]): void {
    const known = given.map(parseEndpoint);
    const isLocal = known.some(({ host }) => ownMachine.test(host));
    this.urls = advertised.filter((url) => {
      const { host, port } = parseEndpoint(url);
      if (known.some((each) => each.host === host && each.port === port)) return false;
      return isLocal || !ownMachine.test(host);
    });
  }

  includes(endpoint: string): boolean {
    return this.urls.includes(endpoint);
  }

  /** The member whose turn it is, if there is one. */
  next(): string[] {
    const { urls } = this;
    if (urls.length === 0) return [];
    this.turn = (this.turn ?? Math.floor(this.random() * urls.length)) + 1;
    return [urls[this.turn % urls.length]!];
  }
}
