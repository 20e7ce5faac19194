import { logger } from '../module/logger.js';

/** Logs an error that needs no other handling. */
export function logFailure(what: string, error: unknown): void {
  logger.error(`${what}: ${String(error)}`, error instanceof Error ? error.stack : undefined);
}
