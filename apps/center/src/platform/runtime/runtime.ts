import { type ClientOptions, type ConclaveClient, type Timer } from '@conclave/client';
import { type CenterRandom } from './random.js';

// The center's I/O. The classes are abstract so that each is both a type and an injection token.

/** The store that holds all of the center's data. */
export abstract class StoreClient {
  abstract readonly kv: ConclaveClient['kv'];
  abstract readonly leases: ConclaveClient['leases'];
  abstract readonly watch: ConclaveClient['watch'];
  abstract readonly locks: ConclaveClient['locks'];
  abstract readonly elections: ConclaveClient['elections'];
  abstract readonly cluster: ConclaveClient['cluster'];
}

export abstract class CenterClock {
  /** Milliseconds since the Unix epoch: the members' median time, where that is known. Of two, it is the earlier. */
  abstract wall(): number;
  /** The later of two medians. Use it to set the date of a deletion. */
  abstract latest?(): number;
  /** Resolves when `wall` no longer depends on an unchecked local clock. @throws when the members are unreachable. */
  abstract confirm?(): Promise<void>;
  abstract setTimer(ms: number, callback: () => void): Timer;
}

/** Receives unexpected errors. The center keeps running after them. */
export abstract class DefectLog {
  abstract report(error: unknown): void;
  /** Logs a failure outside the center that needs an operator. The caller limits the rate. */
  abstract warn?(message: string): void;
}

/** Sends the requests to OpenID Connect providers. */
export abstract class ProviderNetwork {
  abstract fetch(url: string, init: RequestInit): Promise<Response>;
}

/** Reads the keyring file. */
export abstract class KeyringReader {
  /** @throws an error with a `code` such as `ENOENT` (rejects). */
  abstract readFile(path: string): Promise<Uint8Array>;
}

/** The store of a standalone center with `--login`. */
export interface RemoteStore {
  /** The center's own user. */
  readonly user: string;
  /** Creates a client with other credentials. */
  connect(options: Pick<ClientOptions, 'auth' | 'onWarning'>): ConclaveClient;
}

/** The member that this center belongs to, or the store of a standalone center. */
export abstract class Member {
  /** True when the center can manage users and roles. Otherwise all calls reject. */
  abstract readonly isPresent: boolean;
  /** Set for a standalone center with `--login`, which can call only etcd's user and role methods. */
  abstract readonly remote?: RemoteStore;
  /** @param address The address of the client for whom the call is made. */
  abstract call(path: string, request: Uint8Array, address?: string): Promise<Uint8Array>;
}

export interface CenterRuntime {
  readonly client: StoreClient;
  readonly clock: CenterClock;
  readonly random: CenterRandom;
  readonly defects: DefectLog;
  readonly member: Member;
  /** Default: `OutgoingRequests`. */
  readonly providers?: ProviderNetwork | undefined;
  /** Default: `node:fs/promises`. */
  readonly keyringReader?: KeyringReader | undefined;
}
