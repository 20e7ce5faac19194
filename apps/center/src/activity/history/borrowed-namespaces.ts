import { type Instance } from '@conclave/center-api';
import { type NamespaceId } from '@conclave/config-model';
import { distinctRefs } from '../../platform/namespace/dependents.js';

/** Reports can name any number of namespaces. */
const borrowedMax = 50;

/** The namespaces of other apps that instances read directly, without extending them. */
export function borrowedNamespaces(instances: readonly Instance[]): readonly NamespaceId[] {
  const ids = instances.flatMap(({ env, app: reader, namespaces }) =>
    namespaces.flatMap(({ app, namespace, state }) =>
      app === reader || state === 'missing' ? [] : { env, app, namespace },
    ),
  );
  return distinctRefs(ids).slice(0, borrowedMax);
}
