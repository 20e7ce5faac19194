import { CenterError } from '@conclave/center-api';
import { Violation } from '../generated-edits/oracle.js';

/** A page can take this long to follow the store, because it polls while its WebSocket is closed. */
const settlingMs = 25_000;
const pollMs = 50;

/** The store has a wrong value, which waiting cannot correct. */
export class StoredViolation extends Violation {}

/** Repeats a check until it passes, because pages follow the store asynchronously and a member may be failing over. */
export async function eventually<Result>(check: () => Promise<Result>): Promise<Result> {
  for (const deadline = performance.now() + settlingMs; ;) {
    try {
      return await check();
    } catch (error) {
      const isTemporary = error instanceof Violation || error instanceof CenterError;
      if (!isTemporary || error instanceof StoredViolation || performance.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}
