import { type CacheStore, type ConclaveClient } from '@conclave/client';
import { defer, mergeAll, type Observable, type Subscription } from 'rxjs';
import { type Chance } from '../../compat/chance.js';
import { type History, type Position } from '../history.js';
import { type Step } from '../scenario.js';
import { type Sdk, type Site } from '../sites/site.js';

/** What a subscriber needs to subscribe, and to decide what it may receive. */
export interface Context {
  readonly sdk: Sdk;
  readonly site: Site;
  readonly client: ConclaveClient;
  readonly cache: CacheStore;
  readonly history: History;
  /** Chooses the options. */
  readonly chance: Chance;
  /** Unique in the scenario. */
  readonly id: string;
  /** The store had at least this revision at the subscription. */
  readonly subscribedAt: Position;
  /** True if the scenario has had one of these faults so far. */
  hasHad(...faults: readonly Step['kind'][]): boolean;
  /** Retries a call that a fault may reject. */
  retried<T>(attempt: () => Promise<T>): Promise<T>;
}

/** A subscription with its rules. Each rule returns a description of its violation, or undefined. */
export interface Subscriber {
  readonly recording: Recording<unknown>;
  /** The chosen options, for reports. */
  readonly options?: object;
  /** True if the same subscription in a new client must give the same result. */
  readonly isRepeatable?: boolean;
  readonly outlivesClient?: boolean;
  /** Every emission equals the store at some revision, and revisions do not go back. */
  wrongEmission?(): string | undefined;
  /** An open subscription has caught up with the last state of the history. */
  lag(): string | undefined;
  /** Whether the reference permits this end before the client closes: `complete`, or an error's code. */
  mayEndWith?(end: string): boolean;
  /** The part of the result that must be the same on the fake and on a member. */
  result?(): unknown;
  /** For registrations. */
  readonly registration?: { change(): void; takeOver(generation: number): string | undefined };
}

export type Subscribe = (context: Context) => Subscriber;

/** Everything that a subscription has received. */
export class Recording<T> {
  readonly values: T[] = [];
  /** `complete`, `unsubscribed`, or the code of the error. */
  end: string | undefined;
  private readonly subscription: Subscription;

  constructor(source$: Observable<T>) {
    this.subscription = source$.subscribe({
      next: (value) => this.values.push(value),
      error: (error: Error & { readonly code?: string }) => (this.end = error.code ?? String(error)),
      complete: () => (this.end = 'complete'),
    });
  }

  /** Subscribes once the object that has the Observable exists. */
  static after<T>(context: Context, create: () => Promise<Observable<T>>): Recording<T> {
    return new Recording(defer(() => context.retried(create)).pipe(mergeAll()));
  }

  get last(): T | undefined {
    return this.values.at(-1);
  }

  unsubscribe(): void {
    this.end ??= 'unsubscribed';
    this.subscription.unsubscribe();
  }
}

/** The rule for Observables that end with UnauthorizedError. */
export function endsAtDenial(context: Context): (end: string) => boolean {
  return (end) => end === 'unauthorized' && context.hasHad('deny');
}

export function show(value: unknown): string {
  const plain = (_key: string, each: unknown): unknown => (typeof each === 'bigint' ? String(each) : each);
  return JSON.stringify(value, plain) ?? 'nothing';
}

export function isSame(a: unknown, b: unknown): boolean {
  return show(a) === show(b);
}

export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1');
}
