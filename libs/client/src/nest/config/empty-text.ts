import { type ConfigTree } from '@conclave/config-model';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type Mismatch } from './instance-conversion.js';
import { keysOf } from './property-options.js';
import { isSamePath, memberAt, type PropertyPath, withMember } from './property-path.js';
import { propertyType } from './property-type.js';
import { type Attempt } from './validation-attempt.js';
import { type Violation } from './violations.js';

/** What the client knows about the sources of a class's properties. */
export interface PropertySources {
  /** True if the value comes from the variable that the option `env` names. */
  readonly isVariable: (property: string) => boolean;
  /** The value in the application's own configuration. */
  readonly own: (property: string) => unknown;
  /** The value in the document. */
  readonly stored: (property: string) => unknown;
}

/**
 * Validates again without each empty string that a number or boolean has rejected, because `.env` files write an unset
 * variable as `PORT=`. The string of a property's own variable stays, because the client then reads the store instead.
 *
 * @param sources without them, every property with the option `env` counts as set by its variable.
 */
export function withEmptyUnset(
  type: ConfigClassRef<object>,
  first: Attempt,
  attempt: (plain: ConfigTree) => Attempt,
  sources: PropertySources | undefined,
): Attempt {
  const keys = keysOf(type.prototype as object);
  const isVariable = (property: string): boolean =>
    sources?.isVariable(property) ?? keys.get(property)?.env !== undefined;
  const empty = first.violations
    .filter(({ path }) => memberAt(first.plain, path) === '' && !isVariable(path[0]!.name))
    .filter(isNumberOrBoolean)
    .map(({ path }) => path);
  if (empty.length === 0) return first;
  const fallbackAt = ([step, ...below]: PropertyPath): unknown =>
    [sources?.own(step!.name), keys.get(step!.name)?.default]
      // A stored list replaces that of another source, so its items have no fallback.
      .map((value) => (below.some(({ owner }) => owner === undefined) ? undefined : memberAt(value, below)))
      .find((value) => value !== undefined && value !== '');
  const second = attempt(empty.reduce((tree, path) => withMember(tree, path, fallbackAt(path)), first.plain));
  if (second.instance !== undefined) return second;
  // A required value is reported as it is stored, and not as missing.
  const required = first.violations.filter(
    ({ path }) => includes(second.violations, path) && memberAt(first.plain, path) === '',
  );
  const others = second.violations.filter(({ path }) => !includes(required, path));
  return { ...second, violations: [...required, ...others] };
}

function includes(violations: Attempt['violations'], path: PropertyPath): boolean {
  return violations.some((violation) => isSamePath(violation.path, path));
}

/** An item of a list cannot be unset. */
function isNumberOrBoolean(violation: Violation | Mismatch): boolean {
  const { owner, name } = violation.path.at(-1)!;
  if (owner === undefined) return false;
  const type =
    'type' in violation ? violation.type : propertyType(owner.constructor as new () => object, name)?.type;
  return type === Number || type === BigInt || type === Boolean;
}
