import { FencedOffError, InvalidArgumentError } from '../../base/errors.js';
import { type Fence } from './fence.js';

/**
 * Protects a resource from stale lock holders. The gate records the highest fencing token that it has accepted, and
 * rejects lower ones. A process that has lost its lock without noticing can then no longer overwrite the work of the
 * next holder.
 */
export interface FencingGate<Tx> {
  /**
   * Checks the token, and runs the function if the gate accepts it. The first token for a resource determines the store
   * whose tokens the gate accepts. Several resources are checked in sorted order in one transaction, and all must
   * accept the token.
   *
   * @throws InvalidArgumentError (rejects) for an empty list.
   * @throws FencedOffError (rejects) when the token is lower than the highest one seen, or comes from a different
   * store. Nothing was written. Errors of `fn` are rethrown, after the gate has rolled back what it can.
   */
  run<T>(resource: string | readonly string[], fence: Fence, fn: (transaction: Tx) => Promise<T>): Promise<T>;
  /**
   * Accepts only tokens of this store from now on. Call it after you have deliberately replaced the store. It resets
   * the highest token, unless the gate already uses this store.
   */
  adopt(resource: string, clusterId: bigint): Promise<void>;
}

/**
 * All callers lock resources in this order, which does not depend on the locale, so they cannot deadlock.
 *
 * @throws InvalidArgumentError for an empty list, which would leave the writes unguarded.
 */
export function sortedResources(given: string | readonly string[]): readonly string[] {
  const resources = [...new Set([given].flat())].sort();
  // From JavaScript, a Set would be one new resource for each call, which guards nothing.
  if (
    resources.some(
      (resource: unknown) => resource === undefined || resource === null || resource instanceof Set,
    )
  )
    throw new InvalidArgumentError('resource: must be a string or an array of strings; nothing was written');
  if (resources.length > 0) return resources;
  throw new InvalidArgumentError(
    'resource: the list is empty, so nothing was written; pass at least one resource',
  );
}

/** A comparison with a missing token is false, so every write would pass. @throws InvalidArgumentError */
export function checkIsFence(fence: Partial<Fence> | undefined, ...fields: readonly (keyof Fence)[]): void {
  if (fields.some((field) => fence?.[field] === undefined))
    throw new InvalidArgumentError('fence: must be the result of held.fence(); nothing was written');
}

/**
 * Checks a fence against the highest one that the gate has seen. @throws FencedOffError when the gate must
 * refuse it.
 */
export function checkFence(resource: string, fence: Fence, seen: Fence): void {
  if (fence.clusterId !== seen.clusterId) {
    throw new FencedOffError(
      `'${resource}' belongs to tokens of cluster ${seen.clusterId.toString(16)}, this one is of cluster ` +
        `${fence.clusterId.toString(16)}: nothing was written; call gate.adopt() if the store was replaced on purpose`,
    );
  }
  if (fence.token < seen.token) {
    throw new FencedOffError(
      `'${resource}' has seen token ${seen.token}, this one is ${fence.token}: the lock has a newer holder, nothing was written; ` +
        'if there is no newer holder, the store went back to an earlier state, and its revision must be raised',
    );
  }
}

/**
 * Creates an in-memory fencing gate, for tests and for resources within this process. It runs one function per resource
 * at a time, so that a later holder cannot overtake an earlier one. A token is recorded even if its function throws,
 * because changes in memory are not rolled back.
 */
export function memoryFencingGate(): FencingGate<undefined> {
  const seen = new Map<string, Fence>();
  const busy = new Map<string, Promise<unknown>>();
  const inTurn = <T>(resources: readonly string[], run: () => Promise<T>): Promise<T> => {
    const turn = Promise.all(resources.map((resource) => busy.get(resource) ?? Promise.resolve())).then(run);
    const over: Promise<unknown> = turn
      .catch(() => undefined)
      .then(() => {
        for (const resource of resources) if (busy.get(resource) === over) busy.delete(resource);
      });
    for (const resource of resources) busy.set(resource, over);
    return turn;
  };
  return {
    run: async (given, fence, fn) => {
      const resources = sortedResources(given);
      checkIsFence(fence, 'token');
      return inTurn(resources, () => {
        for (const resource of resources) checkFence(resource, fence, seen.get(resource) ?? fence);
        for (const resource of resources) seen.set(resource, fence);
        return fn(undefined);
      });
    },
    adopt: (resource, clusterId) =>
      inTurn([resource], () => {
        if (seen.get(resource)?.clusterId !== clusterId) seen.set(resource, { clusterId, token: 0n });
        return Promise.resolve();
      }),
  };
}
