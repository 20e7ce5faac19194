import { type ConclaveClient, type Timer } from '@conclave/client';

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
  /** Milliseconds since the Unix epoch. */
  abstract wall(): number;
  abstract setTimer(ms: number, callback: () => void): Timer;
}

/** Receives unexpected errors. The center keeps running after them. */
export abstract class DefectLog {
  abstract report(error: unknown): void;
}

/** The member that this center belongs to. A standalone center has none, and its calls reject. */
export abstract class Member {
  abstract readonly isPresent: boolean;
  /** @param address The address of the client for whom the call is made. */
  abstract call(path: string, request: Uint8Array, address?: string): Promise<Uint8Array>;
}

export interface CenterRuntime {
  readonly client: StoreClient;
  readonly clock: CenterClock;
  readonly defects: DefectLog;
  readonly member: Member;
}
