import { checkPrivateParts, missingMembers } from '../../base/private-parts.js';
import { type WorkRecorder } from '../../base/request-source.js';
import { isServerError } from './server-error.js';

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

/** Counts the calls of resolvers, with any driver. Operation names and aliases are a user's, so none is used. */
export function countResolvers(explorer: ResolversExplorer, record: WorkRecorder['record']): void {
  const { createContextCallback } = explorer;
  explorer.createContextCallback = (...args): Resolver => {
    const resolve = createContextCallback.apply(explorer, args);
    const field = args[4] as ResolvedField;
    const missing = missingMembers(field, 'type', 'name').map((name) => `a resolver's ${name}`);
    if (!checkPrivateParts('@nestjs/graphql', missing, resolversNotCounted)) return resolve;
    return counted(resolve, `${field.type}.${field.name}`, record);
  };
}

function counted(resolve: Resolver, name: string, record: WorkRecorder['record']): Resolver {
  const onError = (error: unknown): void => {
    if (isServerError(error)) record('graphql', name, true);
  };
  // An exception filter usually returns its error.
  const onValue = (value: unknown): void =>
    value instanceof Error ? onError(value) : record('graphql', name, false);
  return function (this: unknown, ...args): unknown {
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
