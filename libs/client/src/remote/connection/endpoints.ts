import { BehaviorSubject, isObservable, type Observable, type Subscription } from 'rxjs';
import { InvalidArgumentError } from '../../base/errors.js';
import { isAddress, isEncrypted, parseEndpoint } from './endpoint.js';
import { FallbackMembers } from './fallback-members.js';

/** The member list of the cluster. */
export interface DiscoveredMembers {
  readonly ids: ReadonlySet<bigint>;
  /** The client URLs of members that serve all requests, learners left out. */
  readonly urls: readonly string[];
  /** The client URLs of all members. A learner may have been promoted by the time that it is needed. */
  readonly allUrls: readonly string[];
}

/**
 * The addresses in use. Until members are discovered these are the given ones, fixed or changing. After that
 * they are the addresses of the members, and the given ones only when all of those have failed. Each round
 * has another random order, so that the clients of a lost member spread over all others.
 *
 * With {@link fallBackTo}, the given addresses stay in use, and the members come after them.
 */
export class Endpoints {
  private given: readonly string[] = [];
  private discovered: Pick<DiscoveredMembers, 'ids' | 'urls'> | undefined;
  private readonly fallback: FallbackMembers;
  private lost: string | undefined;
  private subscription: Subscription | undefined;
  private readonly lists = new BehaviorSubject<readonly string[]>([]);
  /** Emits the addresses in use now, then after each change. Completes when the client is closed. */
  readonly list$: Observable<readonly string[]> = this.lists.asObservable();

  /** @throws InvalidArgumentError when a fixed list is empty or has an entry that is not an address. */
  constructor(
    private readonly source: readonly string[] | Observable<readonly string[]>,
    private readonly hasTlsOptions: boolean,
    private readonly random: () => number,
    private readonly onChange: () => void,
  ) {
    this.fallback = new FallbackMembers(random);
    if (isObservable(source)) return;
    this.given = checked(source);
    this.lists.next(this.given);
  }

  /**
   * Subscribes to a changing list. An empty list is ignored: the last known members are a better guess. An unchanged
   * list is ignored too, because the discovered members may be the only ones that still run.
   */
  start(): void {
    if (!isObservable(this.source) || this.subscription !== undefined) return;
    this.subscription = this.source.subscribe((list) => {
      if (list.length === 0 || haveSameAddresses(list, this.given)) return;
      this.given = [...new Set(list)];
      this.discovered = undefined;
      this.changed();
    });
  }

  /**
   * Sets the discovered members. Members that are missing from the list are no longer used. A list without
   * any usable address is ignored.
   */
  discover(members: DiscoveredMembers): void {
    const urls = this.usable(members.urls);
    if (urls.length === 0) return;
    this.discovered = { ids: members.ids, urls };
    this.changed();
  }

  /** Sets the members to try after the given addresses. */
  fallBackTo(urls: readonly string[]): void {
    this.fallback.replace(this.usable(urls), this.given);
    this.changed();
  }

  isFallback(endpoint: string): boolean {
    return !this.given.includes(endpoint) && !this.current.includes(endpoint);
  }

  /** The known addresses, the preferred ones first. It can have duplicates. */
  get all(): readonly string[] {
    return [...this.current, ...this.given, ...this.fallback.all];
  }

  /** The given addresses, in random order. Only they decide which cluster the client belongs to. */
  voters(): string[] {
    return shuffled(this.given, this.random);
  }

  get hasSeveralGiven(): boolean {
    return this.given.length > 1;
  }

  /** The number of known addresses. */
  get size(): number {
    return new Set([...this.current, ...this.given]).size + this.fallback.size;
  }

  /** True when this address still belongs to a member in use. The ID is undefined until the member has responded with it. */
  includes(endpoint: string, memberId: bigint | undefined): boolean {
    if (this.discovered === undefined || memberId === undefined) return this.all.includes(endpoint);
    return this.discovered.ids.has(memberId);
  }

  /**
   * Returns every address once, in random order. The address that failed last comes after the others of its
   * kind. One fallback member follows them.
   */
  round(): string[] {
    const { current, lost } = this;
    const others = shuffled(
      current.filter((endpoint) => endpoint !== lost),
      this.random,
    );
    const last = lost !== undefined && current.includes(lost) ? [lost] : [];
    const given = this.given.filter((endpoint) => !current.includes(endpoint));
    return [...others, ...last, ...shuffled(given, this.random), ...this.fallback.next()];
  }

  /** Records that the connection to this address has failed. */
  failed(endpoint: string): void {
    this.lost = endpoint;
  }

  stop(): void {
    this.subscription?.unsubscribe();
    this.lists.complete();
  }

  private get current(): readonly string[] {
    return this.discovered?.urls ?? this.given;
  }

  /** If all given addresses use TLS, a member must too, or a failover would send credentials and values unencrypted. */
  private usable(advertised: readonly string[]): readonly string[] {
    const usesTls = (endpoint: string): boolean => isEncrypted(endpoint, this.hasTlsOptions);
    const addresses = [...new Set(advertised.filter(isAddress))];
    return this.given.filter(isAddress).every(usesTls) ? addresses.filter(usesTls) : addresses;
  }

  private changed(): void {
    const { current } = this;
    if (!haveSameAddresses(this.lists.value, current)) this.lists.next([...current]);
    this.onChange();
  }
}

function haveSameAddresses(a: readonly string[], b: readonly string[]): boolean {
  return a.every((endpoint) => b.includes(endpoint)) && b.every((endpoint) => a.includes(endpoint));
}

/** Shuffles with equal chances for each order (Fisher and Yates). */
function shuffled(list: readonly string[], random: () => number): string[] {
  const order = [...list];
  for (let i = 0; i < order.length - 1; i += 1) {
    const j = i + Math.floor(random() * (order.length - i));
    [order[i], order[j]] = [order[j] ?? '', order[i] ?? ''];
  }
  return order;
}

function checked(list: readonly string[]): readonly string[] {
  if (list.length === 0) {
    throw new InvalidArgumentError("endpoints: needs at least one address, such as 'http://127.0.0.1:2379'");
  }
  for (const endpoint of list) parseEndpoint(endpoint);
  return [...new Set(list)];
}
