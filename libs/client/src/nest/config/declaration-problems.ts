import { withoutExit } from '../../base/exit-guard.js';
import { defaultsOf } from './declared-types.js';
import { defaultOf, hasValidateNested, nestedClassOf, propertiesOf } from './nested-classes.js';
import { keysOf } from './property-options.js';
import { propertyType } from './property-type.js';
import { secretsOf } from './secrets.js';
import { transformerDecorators } from './transformer-decorators.js';
import { type Constraint, isCondition, rulesOf, type ValidationRule, validator } from './validation-rules.js';

type Type = new () => object;

interface Scope {
  readonly hasSchema: boolean;
  readonly isNested: boolean;
  readonly seen: Set<Type>;
}

export const noTypeMessage =
  'has no known type, so it could hold text of any meaning; add a default, parse, or a validator such as @IsString(), @IsBoolean() or @IsObject()';

/** These rules accept a value of any type. */
const presenceRules: readonly (string | undefined)[] = ['isDefined', 'isNotEmpty'];
const outerOptions = ['env', 'parse', 'restartOnly'] as const;

/** Finds the declarations of a class and its nested classes that cannot take effect. Each sentence names the property. */
export function declarationProblems(type: Type, hasSchema: boolean, isNested = false): readonly string[] {
  return classProblems(type, { hasSchema, isNested, seen: new Set() });
}

function classProblems(type: Type, scope: Scope): readonly string[] {
  return [...propertiesOf(type)].flatMap((name) => {
    const own = propertyProblems(type, name, scope).map((problem) => `${type.name}.${name} ${problem}`);
    const nested = isParsed(type, name) ? undefined : nestedClassOf(type, name);
    if (nested === undefined || scope.seen.has(nested)) return own;
    scope.seen.add(nested);
    return [...own, ...classProblems(nested, { ...scope, isNested: true })];
  });
}

function propertyProblems(type: Type, name: string, { hasSchema, isNested }: Scope): readonly string[] {
  const prototype = type.prototype as object;
  const rules = rulesOf(type, name);
  const key = keysOf(prototype).get(name);
  const { hasTransform } = transformerDecorators(type, name);
  const problems: string[] = [];
  for (const option of isNested ? outerOptions.filter((each) => key?.[each] !== undefined) : [])
    problems.push(
      `is in a nested class, where @ConfigKey does not support '${option}'; move the property to the outer class, with its full path`,
    );
  if (rules.some((rule) => isAsynchronous(type, rule)))
    problems.push(
      'has an asynchronous validator, which a config class cannot await; make it synchronous, or move the check to config.addValidator()',
    );
  if (hasSchema && hasTransform)
    problems.push('has a @Transform, which a class with a schema does not run; move it to the schema');
  const isDecorated = key !== undefined || rules.length > 0 || secretsOf(prototype).has(name);
  const isConverted = hasTransform || isParsed(type, name);
  if (hasValidateNested(type, name) && !isConverted && nestedClassOf(type, name) === undefined)
    problems.push(
      'has @ValidateNested(), but its class is unknown, so nothing in it would be validated or redacted; add @Type(() => ItsClass)',
    );
  // A getter receives no value.
  else if (!hasSchema && isDecorated && !(name in prototype) && lacksType(type, name))
    problems.push(noTypeMessage);
  return problems;
}

/** True if nothing converts or checks the type of a property's value. */
export function lacksType(type: Type, name: string): boolean {
  return (
    propertyType(type, name) === undefined &&
    !isParsed(type, name) &&
    !transformerDecorators(type, name).hasTransform &&
    rulesOf(type, name).every((rule) => isCondition(rule) || presenceRules.includes(rule.name ?? rule.type))
  );
}

function isParsed(type: Type, name: string): boolean {
  return keysOf(type.prototype as object).get(name)?.parse !== undefined;
}

function isAsynchronous(type: Type, rule: ValidationRule): boolean {
  if (rule.constraintCls === undefined) return false;
  return validator()
    .getMetadataStorage()
    .getTargetValidatorConstraints(rule.constraintCls)
    .some((constraint) => constraint.async || returnsPromise(type, rule, constraint));
}

/** class-validator does not require the flag `async`, and ignores the promise of a validator that lacks it. */
function returnsPromise(type: Type, rule: ValidationRule, constraint: Constraint): boolean {
  const { propertyName: property, constraints } = rule;
  const value = defaultOf(type, property);
  const object = defaultsOf(type.prototype as object);
  try {
    const result = withoutExit(() =>
      constraint.instance.validate(value, { targetName: type.name, property, object, value, constraints }),
    );
    if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== 'function') return false;
    Promise.resolve(result).catch(() => undefined);
    return true;
  } catch {
    // A validator that throws for the default is synchronous.
    return false;
  }
}
