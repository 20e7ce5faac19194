// The part of redlock 4 that the benchmark and the tests use. Its published types would install those of two older Redis clients.
declare module 'redlock' {
  import { type Redis } from 'ioredis';

  export default class Redlock {
    constructor(
      servers: readonly Redis[],
      options: { retryCount: number; retryDelay: number; retryJitter: number },
    );
    lock(resource: string | readonly string[], ttlMs: number): PromiseLike<{ unlock(): Promise<void> }>;
  }
}
