import { defaultsOf, isInstanceOfClass, isOwnClass } from './declared-types.js';
import { keysOf } from './property-options.js';
import { itemsOf } from './property-path.js';
import { secretsOf } from './secrets.js';
import { transformerDecorators } from './transformer-decorators.js';
import { rulesOf } from './validation-rules.js';

type Type = new () => object;

/** The default of a property: that of its `@ConfigKey`, or else its initializer. */
export function defaultOf(owner: Type, property: string): unknown {
  const prototype = owner.prototype as object;
  return keysOf(prototype).get(property)?.default ?? defaultsOf(prototype)[property];
}

/** The application's class of a property or of its items: from `@Type`, the annotation or the default. */
export function nestedClassOf(owner: Type, property: string): Type | undefined {
  const annotated: unknown = Reflect.getMetadata('design:type', owner.prototype as object, property);
  return (
    typedClassOf(owner, property) ??
    (isOwnClass(annotated) ? annotated : classOfDefault(defaultOf(owner, property)))
  );
}

/** The class that the `@Type` of a property names. */
export function typedClassOf(owner: Type, property: string): Type | undefined {
  const { cast } = transformerDecorators(owner, property);
  return isOwnClass(cast) ? cast : undefined;
}

function classOfDefault(initial: unknown): Type | undefined {
  const samples = isInstanceOfClass(initial) ? [initial] : itemsOf(initial).map(([, item]) => item);
  const classes = new Set(samples.map((each) => (isInstanceOfClass(each) ? each.constructor : undefined)));
  return classes.size === 1 ? ([...classes][0] as Type | undefined) : undefined;
}

export function hasValidateNested(owner: Type, property: string): boolean {
  return rulesOf(owner, property).some(({ type }) => type === 'nestedValidation');
}

/** The names of a class's own properties, and of those that it has decorated. */
export function propertiesOf(type: Type): ReadonlySet<string> {
  const prototype = type.prototype as object;
  return new Set([
    ...keysOf(prototype).keys(),
    ...secretsOf(prototype),
    ...rulesOf(type).map(({ propertyName }) => propertyName),
    ...Object.keys(defaultsOf(prototype)),
  ]);
}

/** These classes, and the classes that their properties declare on any level. */
export function classesIn(types: Iterable<Type>): readonly Type[] {
  const found = new Set(types);
  // The loop also visits the classes that it adds.
  for (const type of found)
    for (const name of propertiesOf(type)) {
      const nested = nestedClassOf(type, name);
      if (nested !== undefined) found.add(nested);
    }
  return [...found];
}
