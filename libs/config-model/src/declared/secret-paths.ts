import { pathSegment } from '../formats/path.js';
import { isSealed } from '../secrets/sealed-text.js';
import { type ConfigValue } from '../value.js';
import { PathPatterns } from './path-patterns.js';

/** Replaces a value on screen. It is never part of a document. */
export const secretMask = '••••••••';

/** The paths that config classes mark as secret. */
export class SecretPaths {
  private readonly patterns: PathPatterns<true>;

  constructor(readonly paths: readonly string[] = []) {
    this.patterns = new PathPatterns(paths.map((path) => [path, true]));
  }

  /** True when the value at this path is, or can contain, a secret. */
  overlaps(path: string): boolean {
    return this.patterns.match(path).relation !== 'outside';
  }

  /** True when one of the values has a secret that is not encrypted. */
  hides(path: string, ...values: readonly (ConfigValue | undefined)[]): boolean {
    return this.paths.length > 0 && values.some((value) => this.cleartextAt(path, value).length > 0);
  }

  /** The paths of the secrets in a document that are not encrypted. */
  cleartextIn(values: Iterable<readonly [string, ConfigValue]>): readonly string[] {
    return [...values].flatMap(([path, value]) => this.cleartextAt(path, value));
  }

  private cleartextAt(path: string, value: ConfigValue | undefined): readonly string[] {
    if (value === undefined || value === null || value === '') return [];
    const { relation } = this.patterns.match(path);
    if (relation === 'outside') return [];
    if (typeof value === 'object') {
      const members = Object.entries(value) as [string, ConfigValue][];
      return members.flatMap(([name, member]) => this.cleartextAt(`${path}.${pathSegment(name)}`, member));
    }
    return relation === 'within' && !isSealed(String(value)) ? [path] : [];
  }
}
