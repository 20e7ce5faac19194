import { type ConfigTree } from '@conclave/config-model';
import { ExitAttempt } from '../../base/exit-guard.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { keepInitializers, keepPatterns } from './declared-shape.js';
import { InstanceConversion, type Mismatch } from './instance-conversion.js';
import { isSamePath, isSecretPath, memberAt, type PropertyPath } from './property-path.js';
import { secretTextsIn } from './secret-owners.js';
import { transformFailures } from './transform-failures.js';
import { transformer } from './transformer-decorators.js';
import { ruleViolations } from './rule-violations.js';
import { unappliedDeclarations } from './unapplied-declarations.js';
import { quotesAny, type Violation } from './violations.js';

/** The result of converting and validating one input. */
export interface Attempt {
  readonly plain: ConfigTree;
  /** Undefined if there are violations. */
  readonly instance: object | undefined;
  readonly violations: readonly (Violation | Mismatch)[];
}

/** @param parsed the results of the class's own parsers, which are not converted. */
export function attempt(type: ConfigClassRef<object>, plain: ConfigTree, parsed: ConfigTree): Attempt {
  let converted: ReturnType<typeof instantiate>;
  try {
    converted = instantiate(type, plain);
  } catch (error) {
    const failures = error instanceof ExitAttempt ? [] : transformFailures(type, plain, instantiate);
    if (failures.length === 0) throw error;
    const secrets = secretTextsIn(type, { ...plain, ...parsed });
    const violations = failures.map(({ path, message }) => ({
      path,
      message: isSecretPath(path) || quotesAny(message, secrets) ? 'cannot be transformed' : message,
    }));
    return { plain, instance: undefined, violations };
  }
  const instance = Object.assign(converted.instance, parsed);
  const ofRules = ruleViolations(instance, () => secretTextsIn(type, instance));
  const unapplied = unappliedDeclarations(instance, plain);
  // A rule or a declaration has the more exact message.
  const mismatches = converted.mismatches.filter(
    ({ path }) =>
      ![...ofRules, ...unapplied].some((other) => isSamePath(other.path, path.slice(0, other.path.length))),
  );
  // A boolean whose validators accept an empty string is off. As unset, it could get a default that is true.
  const switches = mismatches.filter(
    ({ type, path }) => type === Boolean && memberAt(plain, path) === '' && isMember(path),
  );
  for (const { path } of switches)
    Reflect.set(memberAt(instance, path.slice(0, -1)) as object, path.at(-1)!.name, false);
  const violations = [
    ...ofRules,
    ...mismatches.filter((mismatch) => !switches.includes(mismatch)),
    ...unapplied,
  ];
  return { plain, instance: violations.length === 0 ? instance : undefined, violations };
}

/** False for an item of a list, `Set` or `Map`. */
function isMember(path: PropertyPath): boolean {
  const { owner } = path.at(-1)!;
  return owner !== undefined && owner !== Map.prototype;
}

function instantiate(
  type: ConfigClassRef<object>,
  plain: ConfigTree,
): { readonly instance: object; readonly mismatches: readonly Mismatch[] } {
  const instance = transformer().plainToInstance(type, plain, { exposeDefaultValues: true });
  keepPatterns(instance, plain);
  const conversion = new InstanceConversion(plain);
  conversion.convert(instance);
  keepInitializers(instance, new type(), plain, conversion);
  return { instance, mismatches: conversion.mismatches };
}
