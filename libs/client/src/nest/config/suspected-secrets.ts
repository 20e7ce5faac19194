// Decides whether a plain object of an unknown class is likely to be a value of a class with a `@Secret()`.
import { type ConfigTree, valueAt } from '@conclave/config-model';
import { isPlain } from './declared-types.js';
import { classesIn, propertiesOf } from './nested-classes.js';
import { keysOf } from './property-options.js';
import { allConfigClasses, allSecrets, type DeclaredSecret } from './secrets.js';

type Type = new () => object;

/** True if the object has a member with the name or at the path of the secret. */
export function hasMemberFor(object: object, { name, path }: DeclaredSecret): boolean {
  if (Object.hasOwn(object, name)) return true;
  return path !== name && isPlain(object) && valueAt(object as ConfigTree, path) !== undefined;
}

/**
 * Returns a function that finds the secrets that an object in a value of this config class may contain. A class that no
 * property declares must be nested somewhere, so the name of its secret is enough. For a class that has a known place,
 * that name may be a coincidence, and the object must also have the shape of the class.
 */
export function suspectedSecrets(type: Type): (object: object) => readonly DeclaredSecret[] {
  const nested = allSecrets().filter(({ owner }) => !allConfigClasses().has(owner.constructor as Type));
  let placed: readonly Type[] | undefined;
  return (object) =>
    nested.filter((secret) => {
      if (!hasMemberFor(object, secret)) return false;
      const hasSecret = (each: Type): boolean => isOrExtends(each, secret.owner.constructor as Type);
      // An unknown class of items can extend the same parent as the config class.
      if (hasSecret(type)) return true;
      const known = (placed ??= classesIn(allConfigClasses())).filter(hasSecret);
      return known.length === 0 || known.some((each) => hasShapeOf(each, object));
    });
}

function isOrExtends(type: Type, parent: Type): boolean {
  return type === parent || type.prototype instanceof parent;
}

/** True if the object has several members, and the class reads all of them. */
function hasShapeOf(type: Type, object: object): boolean {
  const paths = [...keysOf(type.prototype as object).values()].flatMap(({ path }) => path ?? []);
  const read = [...propertiesOf(type), ...paths];
  const members = Object.keys(object);
  const isRead = (member: string): boolean => read.some((path) => `${path}.`.startsWith(`${member}.`));
  return members.length > 1 && members.every(isRead);
}
