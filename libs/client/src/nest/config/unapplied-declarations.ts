// Finds the declarations whose failure shows only with a value. `declaration-problems.ts` finds the others.
import { declarationProblems, lacksType, noTypeMessage } from './declaration-problems.js';
import { isInstanceOfClass, isPlain } from './declared-types.js';
import { defaultOf, hasValidateNested, nestedClassOf, propertiesOf } from './nested-classes.js';
import { keysOf } from './property-options.js';
import { instancesAt, itemsOf, memberAt, type PropertyPath } from './property-path.js';
import { propertyType } from './property-type.js';
import { transformerDecorators } from './transformer-decorators.js';
import { rulesOf } from './validation-rules.js';
import { type Violation } from './violations.js';

type Type = new () => object;

/** @param stored the values from which the instance was converted. */
export function unappliedDeclarations(
  instance: object,
  stored: object,
  parent: PropertyPath = [],
): readonly Violation[] {
  const type = instance.constructor as Type;
  return [...propertiesOf(type)].flatMap((name) => {
    const given: unknown = Reflect.get(stored, name);
    if (given === undefined || given === null || name in type.prototype) return [];
    const path = [...parent, { owner: type.prototype as object, name }];
    const value: unknown = Reflect.get(instance, name);
    const problem = problemOf(type, name, value, given);
    if (problem !== undefined) return [{ path, message: `${type.name}.${name} ${problem}` }];
    const { hasTransform } = transformerDecorators(type, name);
    return instancesAt(value, []).flatMap(([steps, nested]) => {
      const [below, input] = [[...path, ...steps], memberAt(given, steps)];
      const problems = problemsOfLateClass(nested, hasTransform ? undefined : nestedClassOf(type, name));
      if (problems.length > 0) return problems.map((message) => ({ path: below, message }));
      // A transform can fill the instance in any way.
      return hasTransform || !isPlain(input) ? [] : unappliedDeclarations(nested, input, below);
    });
  });
}

function problemOf(type: Type, name: string, value: unknown, given: unknown): string | undefined {
  if (lacksType(type, name)) return noTypeMessage;
  if (hasValidateNested(type, name) && [value, ...itemsOf(value).map(([, item]) => item)].some(isPlain))
    return 'has @ValidateNested(), but holds a plain object, which cannot be validated or redacted; add @Type(() => ItsClass)';
  if (mayBeRecord(type, name) && isInstanceOfClass(value) && isRecordOf(value, given))
    return `is a record, but @Type takes it for one ${value.constructor.name}; declare the property as a Map`;
  return undefined;
}

/** Without a default, a rule for each item fits a record as well as a list. */
function mayBeRecord(type: Type, name: string): boolean {
  const initial = defaultOf(type, name) ?? undefined;
  if (initial !== undefined) return isPlain(initial);
  const rules = rulesOf(type, name);
  const isList =
    propertyType(type, name)?.source === 'annotation' || rules.some((rule) => rule.name === 'isArray');
  return !isList && rules.some(({ each }) => each === true);
}

function isRecordOf(instance: object, given: unknown): boolean {
  const declared = propertiesOf(instance.constructor as Type);
  const members = Object.entries(isPlain(given) ? given : {});
  return members.length > 0 && members.every(([name, member]) => isPlain(member) && !declared.has(name));
}

const checked = new WeakMap<Type, readonly string[]>();

/** A `@Transform` or a discriminator can choose a class that was unknown when the keys were read. */
function problemsOfLateClass(instance: object, expected: Type | undefined): readonly string[] {
  const type = instance.constructor as Type;
  if (type === expected) return [];
  const applied = expected && keysOf(expected.prototype as object);
  const ignored = [...keysOf(type.prototype as object)].filter(
    ([name, key]) => key !== applied?.get(name) && (key.path !== name || key.default !== undefined),
  );
  return [
    ...checked.getOrInsertComputed(type, () => declarationProblems(type, false, true)),
    ...ignored.map(
      ([name]) =>
        `${type.name}.${name} has a @ConfigKey, but its class is only chosen during the conversion; name the property like its key, and give it an initializer`,
    ),
  ];
}
