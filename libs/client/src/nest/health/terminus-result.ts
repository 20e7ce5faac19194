/* eslint-disable @typescript-eslint/ban-ts-comment, conclave/no-restricted-syntax -- `expect-error` would be an error where terminus is
   installed; only `import type` names no module that is loaded, and this declaration is published */
/** @ts-ignore Applications without terminus check these declarations too. */
import type { HealthIndicatorResult } from '@nestjs/terminus';
/* eslint-enable */
import { optionalPeer } from '../module/optional-peer.js';
import { type Judgement } from './judge-health.js';

/**
 * The result type of a health check in the installed version. Its `status` may be `degraded` since terminus
 * 12.
 */
export type HealthResult = HealthIndicatorResult;

/** The parts of @nestjs/terminus that are used. Each version has only some of them. */
export interface Terminus {
  /** Exists since version 11. The result of `check` knows `degraded` since 12.1. */
  readonly HealthIndicatorService?: new () => { check(key: string): object };
  /** Exists until version 11. */
  readonly HealthCheckError?: new (message: string, causes: unknown) => Error;
}

export function loadTerminus(): Terminus {
  return optionalPeer('@nestjs/terminus', 'ConclaveHealthIndicator');
}

/**
 * Converts the status for the installed version of terminus. A version without `degraded` gets `up` with
 * `degraded: true`. A version that expects an error for `down` gets one.
 *
 * @throws HealthCheckError of @nestjs/terminus 10, for `down`.
 */
export function terminusResult(
  key: string,
  { status, details }: Judgement,
  terminus: Terminus,
): HealthResult {
  const { HealthIndicatorService, HealthCheckError } = terminus;
  const session = HealthIndicatorService === undefined ? {} : new HealthIndicatorService().check(key);
  const isUnknown = status === 'degraded' && !('degraded' in session);
  const result: HealthResult = {
    [key]: { ...details, ...(isUnknown ? { degraded: true } : {}), status: isUnknown ? 'up' : status },
  };
  if (status === 'down' && HealthIndicatorService === undefined && HealthCheckError !== undefined) {
    throw new HealthCheckError(`${key} is down: ${details.reasons?.join('; ') ?? ''}`, result);
  }
  return result;
}
