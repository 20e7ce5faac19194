import { semaphoreLimitMax } from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Host } from '../../base/host.js';
import { type LockOptions } from './mutex.js';
import { type Location } from '../claims/scopes.js';

export interface SemaphoreOptions extends LockOptions {
  /** The maximum number of holders, from 1 to 1,000. All clients should use the same limit for a name. */
  readonly limit: number;
}

/** Bounds the memory and the log of an application that computes names. */
const warningsMax = 100;

/** @throws InvalidArgumentError */
export function checkLimit(limit: number): void {
  if (Number.isInteger(limit) && limit >= 1 && limit <= semaphoreLimitMax) return;
  const shown = typeof limit === 'string' ? 'a string' : String(limit ?? 'missing');
  throw new InvalidArgumentError(`limit: is ${shown}, and must be an integer from 1 to ${semaphoreLimitMax}`);
}

/** Warns once per name when callers disagree about the limit of a semaphore. */
export class LimitWarnings {
  private readonly warned = new Set<string>();

  constructor(private readonly host: Pick<Host, 'warn'>) {}

  report({ name, prefix }: Location, limit: number, otherLimit: number): void {
    if (this.warned.has(prefix) || this.warned.size >= warningsMax) return;
    this.warned.add(prefix);
    this.host.warn({
      code: 'semaphore-limit-mismatch',
      message: `semaphore '${name}' has limit ${limit} here, but another caller uses ${otherLimit}, so up to ${Math.max(limit, otherLimit)} can hold it; use the same limit in all clients`,
      name,
      limit,
      otherLimit,
    });
  }
}
