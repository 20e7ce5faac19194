import { membersOf, objectsIn } from '../../config/values/objects-in.js';
import { defaultsOf, isInstanceOfClass, isOwnClass, isPlain } from './declared-types.js';
import { secretsOf } from './secrets.js';

type Type = new () => object;

/** A shorter secret occurs in the messages of other properties by coincidence. */
const distinctiveLength = 4;

/**
 * Finds the objects in a value of a config class that have secret properties, with the names of those properties. A
 * schema receives and returns plain objects, which have the secrets of the class that their property declares.
 */
export function secretOwnersIn(type: Type, value: object): ReadonlyMap<object, ReadonlySet<string>> {
  const samples = new Map<unknown, object | undefined>([[value, defaultsOf(type.prototype as object)]]);
  const owners = new Map<object, ReadonlySet<string>>();
  for (const object of objectsIn(value).keys()) {
    const sample = samples.get(object) ?? object;
    if (!isInstanceOfClass(sample)) continue;
    const secrets = secretsOf(Object.getPrototypeOf(sample) as object);
    if (secrets.size > 0) owners.set(object, secrets);
    for (const [name, member] of membersOf(object))
      if (isPlain(member)) samples.set(member, sampleOf(sample, name));
  }
  return owners;
}

/** An object of a property's class. It calls no constructor, because a parser can return an object of any class. */
function sampleOf(owner: object, name: string): object | undefined {
  const initial: unknown = Reflect.get(owner, name);
  if (isInstanceOfClass(initial)) return initial;
  const declared: unknown = Reflect.getMetadata('design:type', owner, name);
  return isOwnClass(declared) ? (Object.create(declared.prototype as object) as object) : undefined;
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
