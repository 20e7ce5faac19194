import { ConfigModelError, quoted } from '../error.js';

/**
 * The maximum depth of a document. All formats refuse deeper ones, so that no parser runs out of stack. A dot
 * in a name counts as a level too.
 */
export const mostDepth = 100;
/**
 * Bounds the recursion over values that no parser has checked. It leaves room for a value of the maximum depth
 * at a path of the maximum length, as an override file can have.
 */
export const builtDepthMax = 3 * mostDepth;
export const tooDeepMessage = `the document is nested deeper than ${mostDepth} levels`;

/** Escapes a member name for use in a path: a dot or a backslash gets a backslash before it. */
export function pathSegment(name: string): string {
  return name.includes('.') || name.includes('\\') ? name.replace(/[\\.]/g, '\\$&') : name;
}

/** Joins names into a path: `a.b` for the member `b` of `a`. */
export function joinPath(names: readonly string[]): string {
  return names.map(pathSegment).join('.');
}

/**
 * Splits a path into names. @throws ConfigModelError `invalid-document` when a backslash stands before
 * anything but a dot or a backslash.
 */
export function splitPath(path: string): string[] {
  if (!path.includes('\\')) return path.split('.');
  const names: string[] = [];
  let name = '';
  for (let i = 0; i < path.length; i += 1) {
    const character = path[i] ?? '';
    if (character === '.') {
      names.push(name);
      name = '';
    } else if (character === '\\') {
      i += 1;
      const next = path[i];
      if (next !== '.' && next !== '\\') {
        throw new ConfigModelError(
          'invalid-document',
          `invalid escape in the path ${quoted(path)}: a backslash must be followed by a dot or a backslash`,
        );
      }
      name += next;
    } else {
      name += character;
    }
  }
  names.push(name);
  return names;
}

/**
 * Removes the escapes, so that all spellings of a path are equal: `hosts.db\.example\.com` and
 * `hosts.db.example.com` name one member.
 */
export function plainPath(path: string): string {
  return path.includes('\\') ? splitPath(path).join('.') : path;
}

/**
 * The beginnings of a name before each of its dots, the shortest first: `a` and `a.b` for `a.b.c`. The list
 * ends at the maximum depth.
 */
export function beginningsOf(name: string): string[] {
  const found: string[] = [];
  for (let dot = name.indexOf('.'); dot >= 0 && found.length < mostDepth; dot = name.indexOf('.', dot + 1)) {
    found.push(name.slice(0, dot));
  }
  return found;
}
