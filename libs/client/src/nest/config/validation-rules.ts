import { optionalPeer } from '../module/optional-peer.js';
import { type PropertyError } from './violations.js';

/** A decorator of class-validator. */
export interface ValidationRule {
  readonly propertyName: string;
  readonly type: string;
  /** Such as `isInt`. */
  readonly name?: string;
  readonly each?: boolean;
}

interface ClassValidator {
  validateSync(value: object, options: object): PropertyError[];
  getMetadataStorage(): {
    getTargetValidationMetadatas(
      target: object,
      schema: string,
      always: boolean,
      strictGroups: boolean,
    ): readonly ValidationRule[];
  };
}

export const validator = (): ClassValidator => optionalPeer('class-validator', 'classes with @ConfigClass');

/** Includes the inherited rules. */
export function rulesOf(type: object): readonly ValidationRule[] {
  return validator().getMetadataStorage().getTargetValidationMetadatas(type, '', false, false);
}
