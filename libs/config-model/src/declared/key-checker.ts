import { nearest } from '../nearest.js';
import { isSealed } from '../secrets/sealed-text.js';
import { convertScalar } from '../text-conversion.js';
import { type ConfigValue, isTree } from '../value.js';
import { type DeclaredKey, type DeclaredNamespace, type DeclaredType } from './declared-row.js';
import { keyUse } from './key-use.js';
import { PathPatterns } from './path-patterns.js';

/** A value that does not match the declared keys. It never contains the value. */
export interface KeyWarning {
  readonly path: string;
  /** `not-permitted`: the applications read their keys as environment variables, and none of them permits this one. */
  readonly kind: 'unknown-key' | 'wrong-type' | 'not-permitted';
  /** For an unknown key: a similar declared path. */
  readonly suggestion?: string;
  /** For a wrong type: the declared one. */
  readonly expected?: DeclaredType;
}

export const keyWarningsMax = 50;

/** Compares values with the declared keys of their namespace. */
export class KeyChecker {
  private readonly patterns: PathPatterns<DeclaredKey>;
  private readonly isUsed: (path: string) => boolean;
  private readonly paths: readonly string[];
  private readonly suggestions = new Map<string, string | undefined>();

  constructor(readonly declared: DeclaredNamespace) {
    this.patterns = new PathPatterns(declared.keys.map((key) => [key.path, key]));
    this.isUsed = keyUse(declared);
    this.paths = declared.keys.map(({ path }) => path).filter((path) => !path.includes('*'));
  }

  /** The first {@link keyWarningsMax} warnings. */
  warnings(values: Iterable<readonly [string, ConfigValue | undefined]>): readonly KeyWarning[] {
    const found: KeyWarning[] = [];
    for (const [path, value] of values) {
      const warning = this.warning(path, value);
      if (warning !== undefined && found.push(warning) === keyWarningsMax) break;
    }
    return found;
  }

  /** @param value undefined for a deleted value, which has no warning. */
  warning(path: string, value: ConfigValue | undefined): KeyWarning | undefined {
    // A text document has the empty path, and no keys.
    if (value === undefined || path === '') return undefined;
    const { relation, value: key, isExact } = this.patterns.match(path);
    if (relation === 'outside') {
      if (this.declared.variables !== undefined && !this.isUsed(path)) return { path, kind: 'not-permitted' };
      if (this.declared.isOpen || this.declared.keys.length === 0) return undefined;
      const suggestion = this.suggest(path);
      return { path, kind: 'unknown-key', ...(suggestion === undefined ? {} : { suggestion }) };
    }
    if (relation === 'above') {
      return typeof value === 'object' ? undefined : { path, kind: 'wrong-type', expected: 'object' };
    }
    const expected = key?.type;
    if (expected === undefined) return undefined;
    const isValid = isExact === true ? fits(value, expected) : expected === 'object' || expected === 'array';
    return isValid ? undefined : { path, kind: 'wrong-type', expected };
  }

  private suggest(path: string): string | undefined {
    if (!this.suggestions.has(path)) {
      const letters = (text: string): string => text.toLowerCase().replace(/[._\-\\]/g, '');
      const wanted = letters(path);
      const close = this.paths.filter(({ length }) => Math.abs(length - path.length) <= path.length / 3);
      this.suggestions.set(path, this.paths.find((one) => letters(one) === wanted) ?? nearest(path, close));
    }
    return this.suggestions.get(path);
  }
}

/** True if a config class can convert the value. An empty string counts as unset. */
function fits(value: ConfigValue, type: DeclaredType): boolean {
  if (value === null || (typeof value === 'string' && isSealed(value))) return true;
  if (type === 'array') return Array.isArray(value);
  if (type === 'object') return isTree(value);
  return value === '' || convertScalar(value, type) !== undefined;
}
