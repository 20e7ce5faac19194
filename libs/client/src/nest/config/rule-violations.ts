import { membersOf } from '../../config/values/objects-in.js';
import { hasValidateNested } from './nested-classes.js';
import { instancesAt, type PropertyPath } from './property-path.js';
import { isCondition, rulesOf, validator } from './validation-rules.js';
import { type Violation, violationsOf } from './violations.js';

type Type = new () => object;
type Condition = (owner: object, value: unknown) => boolean;

/**
 * Runs the rules of class-validator on an instance, and on all nested ones. class-validator itself enters only the
 * properties that have `@ValidateNested()`.
 *
 * @param secrets returns the texts that no message may quote.
 */
export function ruleViolations(
  root: object,
  secrets: () => readonly string[],
  parent: PropertyPath = [],
): readonly Violation[] {
  // A parser can return cycles.
  const seen = new Set<object>();
  const visit = (instance: object, path: PropertyPath, isValidated: boolean): readonly Violation[] => {
    if (seen.has(instance)) return [];
    seen.add(instance);
    const type = instance.constructor as Type;
    const errors =
      isValidated || rulesOf(type).length === 0
        ? []
        : validator().validateSync(instance, { forbidUnknownValues: false });
    const own = errors.length === 0 ? [] : violationsOf(errors, secrets(), path);
    const nested = membersOf(instance).flatMap(([name, member]) => {
      const instances = instancesAt(member, [...path, { owner: type.prototype as object, name }]);
      if (instances.length === 0 || !isActive(instance, name, member)) return [];
      return instances.flatMap(([below, each]) => visit(each, below, hasValidateNested(type, name)));
    });
    return [...own, ...nested];
  };
  return visit(root, parent, false);
}

/** False while `@ValidateIf` or `@IsOptional` switches off the rules of a property. */
export function isActive(instance: object, name: string, member: unknown): boolean {
  return rulesOf(instance.constructor, name)
    .filter(isCondition)
    .every(({ constraints = [] }) => (constraints[0] as Condition)(instance, member));
}
