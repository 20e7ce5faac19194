import { membersOf, objectsIn } from '../../config/values/objects-in.js';
import { defaultsOf, isInstanceOfClass, isOwnClass, isPlain } from './declared-types.js';
import { classesIn, defaultOf, typedClassOf } from './nested-classes.js';
import { itemsOf } from './property-path.js';
import { allSecrets, type DeclaredSecret, secretsOf } from './secrets.js';
import { hasMemberFor, suspectedSecrets } from './suspected-secrets.js';
import { type Violation } from './violations.js';

type Type = new () => object;

/** A shorter secret occurs in the messages of other properties by coincidence. */
const distinctiveLength = 4;

/**
 * Finds the objects in a value of a config class that have secret properties, with the names of those properties. A
 * schema receives and returns plain objects, which have the secrets of the class that their property declares.
 */
export function secretOwnersIn(type: Type, value: object): ReadonlyMap<object, ReadonlySet<string>> {
  const owners = new Map<object, ReadonlySet<string>>();
  for (const [object, sample] of samplesIn(type, value)) {
    const secrets = secretsOf(Object.getPrototypeOf(sample) as object);
    if (secrets.size > 0) owners.set(object, secrets);
  }
  return owners;
}

/**
 * Finds the properties that may contain a secret of a nested class in an object whose class is unknown. Redacting by name
 * alone would also change the JSON of unrelated values.
 */
export function unredactedSecrets(type: Type, value: object): readonly Violation[] {
  if (!hasSecretName(value)) return [];
  const undeclared = undeclaredObjectsIn(type, value);
  const defaults = plainDefaultsIn(type, value);
  const suspected = suspectedSecrets(type);
  const secretsIn = (object: object): readonly DeclaredSecret[] =>
    suspected(object).filter(
      (secret) =>
        !defaults
          .get(object)
          ?.values()
          .some((each) => hasMemberFor(each, secret)),
    );
  return membersOf(value).flatMap(([name, member]) => {
    const objects = [...objectsIn(member).keys()].filter((each) => undeclared.has(each));
    const found = new Map(objects.flatMap(secretsIn).map((secret) => [secret.name, secret]));
    return [...found.values()].map((secret) => ({
      path: [{ owner: type.prototype as object, name }],
      message: `${type.name}.${name} contains '${secret.path}' in an object of an unknown class, so the @Secret() of ${secret.owner.constructor.name}.${secret.name} cannot redact it; declare the object's class with @Type, or mark the whole property with @Secret()`,
    }));
  });
}

/** For each plain object in a value of a config class, the plain objects that the defaults have in its place. */
function plainDefaultsIn(type: Type, value: object): ReadonlyMap<object, ReadonlySet<object>> {
  const found = new Map<object, Set<object>>();
  const visit = (member: unknown, initial: unknown): void => {
    for (const [, sample] of itemsOf(initial)) for (const [, item] of itemsOf(member)) visit(item, sample);
    if (!isPlain(member) || !isPlain(initial) || found.get(member)?.has(initial)) return;
    found.getOrInsert(member, new Set()).add(initial);
    for (const [name, inner] of membersOf(member)) visit(inner, Reflect.get(initial, name));
  };
  const known = classesIn([type]);
  for (const [object, sample] of samplesIn(type, value)) {
    const owner = sample.constructor as Type;
    // A parser can return an object of any class, whose constructor must not be called.
    if (known.includes(owner))
      for (const [name, member] of membersOf(object)) visit(member, defaultOf(owner, name));
  }
  return found;
}

/** The plain objects in a value of a config class whose class is unknown, except those inside a secret. */
function undeclaredObjectsIn(type: Type, value: object): ReadonlySet<object> {
  const samples = samplesIn(type, value);
  const undeclared = new Set(
    [...objectsIn(value).keys()].filter((each) => isPlain(each) && !samples.has(each)),
  );
  for (const [owner, names] of secretOwnersIn(type, value))
    for (const [name, member] of membersOf(owner))
      if (names.has(name)) for (const hidden of objectsIn(member).keys()) undeclared.delete(hidden);
  return undeclared;
}

/** For each object whose class is known, an instance of that class. */
function samplesIn(type: Type, value: object): ReadonlyMap<object, object> {
  const samples = new Map<object, object>([[value, instanceOf(type)]]);
  for (const object of objectsIn(value).keys()) {
    if (!samples.has(object) && isInstanceOfClass(object)) samples.set(object, object);
    const owner = samples.get(object);
    if (owner === undefined) continue;
    for (const [name, member] of membersOf(object)) {
      const plain = plainObjectsOf(member);
      // Finding a class runs its constructor and transforms, which most values do not need.
      if (plain.length === 0 || !hasSecretName(member)) continue;
      const declared = declaredSample(owner, name);
      // A parser can return an object of any class, whose constructor must not be called.
      const typed = declared !== undefined || owner === object ? undefined : typedSample(owner, name);
      // `@Type` does not show whether a plain object is one item or a record of items.
      const recordItems = typed !== undefined && isPlain(member) ? Object.values(member).filter(isPlain) : [];
      const sample = declared ?? typed;
      if (sample !== undefined) for (const each of [...plain, ...recordItems]) samples.set(each, sample);
    }
  }
  return samples;
}

/** A plain object itself, or the plain objects in a list, `Set` or `Map`. */
function plainObjectsOf(member: unknown): readonly object[] {
  const items = itemsOf(member).map(([, item]) => item);
  return [member, ...items.flat()].filter(isPlain);
}

/** An object of the class that a property's initializer or annotation shows. */
function declaredSample(owner: object, name: string): object | undefined {
  const initial = firstInstanceIn(Reflect.get(owner, name));
  if (initial !== undefined) return initial;
  const declared: unknown = Reflect.getMetadata('design:type', owner, name);
  return isOwnClass(declared) ? instanceOf(declared) : undefined;
}

function typedSample(owner: object, name: string): object | undefined {
  const type = typedClassOf(owner.constructor as Type, name);
  return type && instanceOf(type);
}

function hasSecretName(value: unknown): boolean {
  const secrets = allSecrets();
  return [...objectsIn(value).keys()].some((each) => secrets.some((secret) => hasMemberFor(each, secret)));
}

function instanceOf(type: Type): object {
  const initial = defaultsOf(type.prototype as object);
  return isInstanceOfClass(initial) ? initial : (Object.create(type.prototype as object) as object);
}

/** An instance of a class itself, or the first one in a list, `Set` or `Map`. */
export function firstInstanceIn(value: unknown): object | undefined {
  return [value, ...itemsOf(value).map(([, item]) => item)].find(isInstanceOfClass);
}

/** The secrets in a value of a config class, which the violation of no property may quote. */
export function secretTextsIn(type: Type, value: object): readonly string[] {
  return [...secretOwnersIn(type, value)]
    .flatMap(([owner, names]) => [...names].flatMap((name) => textsIn(Reflect.get(owner, name))))
    .filter((text) => text.length >= distinctiveLength);
}

/** The strings and numbers in a value, as a message would quote them. */
export function textsIn(value: unknown): readonly string[] {
  const members = [...objectsIn(value).keys()].flatMap((object): readonly unknown[] =>
    object instanceof URL ? [object.href, object.password] : membersOf(object).map(([, member]) => member),
  );
  return [value, ...members]
    .filter((member) => (typeof member === 'string' && member !== '') || typeof member === 'number')
    .map(String);
}
