import { refText } from './namespace-ref.js';

/** An environment, an app or a namespace. Apps and namespaces span all environments. */
export type CatalogueObject =
  | { readonly kind: 'env'; readonly env: string }
  | { readonly kind: 'app'; readonly app: string }
  | { readonly kind: 'namespace'; readonly app: string; readonly namespace: string };

/** The names that locate a row or an event. Absent names do not apply to it. */
export interface Place {
  readonly env?: string | undefined;
  readonly app?: string | undefined;
  readonly namespace?: string | undefined;
}

/** `prod`, `shop` or `shop/billing`. */
export function objectName(object: CatalogueObject): string {
  return object.kind === 'env' ? object.env : object.kind === 'app' ? object.app : refText(object);
}

/** The objects that contain a place, outermost first. */
export function objectsAround({ env, app, namespace }: Place): readonly CatalogueObject[] {
  const objects: CatalogueObject[] = [];
  if (env !== undefined) objects.push({ kind: 'env', env });
  if (app !== undefined) objects.push({ kind: 'app', app });
  if (app !== undefined && namespace !== undefined) objects.push({ kind: 'namespace', app, namespace });
  return objects;
}

export function isWithin(object: CatalogueObject, { env, app, namespace }: Place): boolean {
  if (object.kind === 'env') return object.env === env;
  return object.app === app && (object.kind === 'app' || object.namespace === namespace);
}

/** Everything in an object, as the scope of a permission. */
export function objectScope(object: CatalogueObject): Readonly<Record<keyof Place, string>> {
  const { env = '*', app = '*', namespace = '*' }: Place = object;
  return { env, app, namespace };
}

/** The names of an object without its kind. */
export function objectPlace(object: CatalogueObject): Place {
  if (object.kind === 'env') return { env: object.env };
  return object.kind === 'app' ? { app: object.app } : { app: object.app, namespace: object.namespace };
}
