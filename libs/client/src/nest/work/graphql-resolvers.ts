import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';
import { type WorkRecorder, type WorkResult } from '../../base/request-source.js';
import { RootFields } from './root-fields.js';
import { resultOfError } from './server-error.js';

type Resolver = (...args: unknown[]) => unknown;

/** The provider of @nestjs/graphql that builds each declared resolver, with its guards, pipes and filters. */
export interface ResolversExplorer {
  createContextCallback: (...args: unknown[]) => Resolver;
}

export const resolversNotCounted = 'GraphQL resolvers are not counted';

interface ResolvedField {
  readonly type: string;
  readonly name: string;
}

/**
 * Counts the root fields of operations, with any driver. The successes of nested fields would dilute every rate, so only
 * their errors count. Operation names and aliases are a user's, so none is used.
 */
export function countResolvers(explorer: ResolversExplorer, record: WorkRecorder['record']): void {
  const { createContextCallback } = explorer;
  const roots = new RootFields((name, result) => record('graphql', name, result));
  explorer.createContextCallback = (...args): Resolver => {
    const resolve = createContextCallback.apply(explorer, args);
    const field = args[4] as ResolvedField;
    const missing = missingMembers(field, 'type', 'name').map((name) => `a resolver's ${name}`);
    if (!checkPrivateParts('@nestjs/graphql', missing, resolversNotCounted)) return resolve;
    const name = `${field.type}.${field.name}`;
    return observed(resolve, (result, info) => roots.take(name, info, result));
  };
}

/** @param info the last argument of the resolver. */
type OnResult = (result: WorkResult, info: unknown) => void;

function observed(resolve: Resolver, onResult: OnResult): Resolver {
  return function (this: unknown, ...args): unknown {
    const onError = (error: unknown): void => onResult(resultOfError(error), args.at(-1));
    // An exception filter usually returns its error.
    const onValue = (value: unknown): void =>
      value instanceof Error ? onError(value) : onResult('succeeded', args.at(-1));
    try {
      const result = resolve.apply(this, args) as Partial<PromiseLike<unknown>> | null | undefined;
      if (typeof result?.then !== 'function') onValue(result);
      // Another thenable, such as a query builder, could run again at each `then`.
      else if (result.then === Promise.prototype.then) void result.then(onValue, onError);
      return result;
    } catch (error) {
      onError(error);
      throw error;
    }
  };
}
