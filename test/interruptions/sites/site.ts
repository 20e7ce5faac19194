import type * as client from '@conclave/client';
import type * as testing from '@conclave/client/testing';
import { type Scenario } from '../scenario.js';

/** The build of the SDK under test. */
export type Sdk = Pick<typeof client, 'createClient' | 'configClass' | 'TransportError' | 'op'> &
  Pick<typeof testing, 'fakeConclave'>;

/** Faults affect the application's connections. The operator always reaches a working member. */
export type Role = 'application' | 'operator';

export type SiteOptions = Pick<client.ClientOptions, 'auth' | 'onWarning'> & {
  readonly config?: client.ConfigOptions;
};

/** A store, the network to it, and the time in which both run. */
export interface Site {
  readonly clock: Pick<client.Clock, 'setTimer'>;
  readonly isFake: boolean;
  /** What `cluster.endpoints$` of the application lists. */
  readonly endpoints: readonly string[];
  client(role: Role, options: SiteOptions): client.ConclaveClient;
  wait(ms: number): Promise<void>;
  /** Lets time pass until the work has settled. */
  complete<T>(work: Promise<T>): Promise<T>;
  /** Like `complete`, for the requests of the operator. */
  operate<T>(work: () => Promise<T>): Promise<T>;
  resetStreams(): void;
  /** Closes the application's connections and rejects new ones, or silently drops their data. */
  beginOutage(isSilent: boolean): void;
  /** Separates the application's member from the other members. */
  cutOffMember(): void;
  /** Replaces the store with an empty one. */
  replaceStore(keepsClusterId: boolean): Promise<void>;
  /** Ends the outage and reconnects the member. */
  heal(): void;
  stop(): Promise<void>;
}

export type StartSite = (sdk: Sdk, scenario: Scenario) => Promise<Site>;

/** Calls `attempt` every second until it succeeds, at most `attempts` times. */
export async function retried<T>(site: Site, attempts: number, attempt: () => Promise<T>): Promise<T> {
  for (let left = attempts; ; left -= 1) {
    try {
      return await attempt();
    } catch (error) {
      if (left === 1) throw error;
    }
    await new Promise<void>((resolve) => site.clock.setTimer(1_000, resolve));
  }
}
