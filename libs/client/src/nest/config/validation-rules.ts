import { optionalPeer } from '../module/optional-peer.js';
import { type PropertyError } from './violations.js';

/** A decorator of class-validator. */
export interface ValidationRule {
  readonly propertyName: string;
  readonly type: string;
  /** Such as `isInt`. */
  readonly name?: string;
  readonly each?: boolean;
  /** The arguments of the decorator. */
  readonly constraints?: readonly unknown[];
  readonly constraintCls?: object;
}

/** The implementation of a rule. */
export interface Constraint {
  readonly async: boolean;
  readonly instance: { validate(value: unknown, context: object): unknown };
}

interface ClassValidator {
  IsOptional(): PropertyDecorator;
  validateSync(value: object, options: object): PropertyError[];
  getMetadataStorage(): {
    getTargetValidationMetadatas(
      target: object,
      schema: string,
      always: boolean,
      strictGroups: boolean,
    ): readonly ValidationRule[];
    getTargetValidatorConstraints(target: object): readonly Constraint[];
  };
}

export const validator = (): ClassValidator => optionalPeer('class-validator', 'classes with @ConfigClass');

/** The rules of a class, or of one property, including the inherited ones. */
export function rulesOf(type: object, property?: string): readonly ValidationRule[] {
  // The first decorator creates this storage. An application that has only schemas does not need class-validator.
  if (!('classValidatorMetadataStorage' in globalThis)) return [];
  const rules = validator().getMetadataStorage().getTargetValidationMetadatas(type, '', false, false);
  return property === undefined ? rules : rules.filter(({ propertyName }) => propertyName === property);
}

/** True for `@ValidateIf` and `@IsOptional`. */
export function isCondition({ type }: ValidationRule): boolean {
  return type === 'conditionalValidation';
}

export function isValidateIf(rule: ValidationRule): boolean {
  return (
    isCondition(rule) && rule.name !== 'isOptional' && String(rule.constraints?.[0]) !== optionalCondition()
  );
}

let conditionSource: string | undefined;

/** The source of the condition of `@IsOptional`, whose rule has no name before class-validator 0.14.2. */
function optionalCondition(): string {
  if (conditionSource === undefined) {
    class Probe {}
    validator().IsOptional()(Probe.prototype, 'probe');
    conditionSource = String(rulesOf(Probe)[0]?.constraints?.[0]);
  }
  return conditionSource;
}
