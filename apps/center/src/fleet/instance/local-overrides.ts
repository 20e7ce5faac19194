import {
  ConfigModelError,
  type CurrentRow,
  parseRef,
  parseStored,
  plainPath,
  restartLimits,
} from '@conclave/config-model';
import { type NamespaceFilter } from './report-messages.js';
import { type InForceByName, type Report } from './taken-releases.js';

const pathsByRelease = new WeakMap<CurrentRow, ReadonlySet<string> | undefined>();

/**
 * The released paths of a namespace that an instance overrides with a variable or a file. A report also names paths
 * that no release has, and those of namespaces that extend this one, which can be private to another team.
 */
export function overriddenPaths(
  { id, row }: Report,
  name: string,
  current: InForceByName,
  canView: NamespaceFilter,
): readonly string[] {
  const paths: string[] = [];
  for (const [requested, { overridden, extends: bases }] of row.namespaces) {
    if (overridden === undefined || (requested !== name && bases?.has(name) !== true)) continue;
    const inherited = requested === name ? [...(bases?.keys() ?? [])].filter(canView) : [];
    const released = [name, ...inherited].flatMap((each) => current.get(each)?.current ?? []);
    const isOwn = requested === name && parseRef(name).app === id.app;
    const isReleased = (path: string): boolean => released.some((each) => hasPath(each, path) ?? isOwn);
    paths.push(...overridden.filter(isReleased).slice(0, restartLimits.paths));
  }
  return paths.map((path) => path.slice(0, restartLimits.length));
}

/** The Overview checks every namespace, so a document whose text lacks one of the path's names is not parsed. */
function hasPath(release: CurrentRow, path: string): boolean | undefined {
  const { content } = release;
  if (pathsByRelease.has(release)) return pathsOf(release)?.has(path);
  const isAbsent =
    content?.includes('\\') === false && path.match(/[a-z]+/gi)?.some((name) => !content.includes(name));
  return isAbsent === true ? false : pathsOf(release)?.has(path);
}

/** The paths of all values and of their parents. Undefined if the row has no readable document. */
function pathsOf(release: CurrentRow): ReadonlySet<string> | undefined {
  if (!pathsByRelease.has(release)) pathsByRelease.set(release, readPaths(release));
  return pathsByRelease.get(release);
}

function readPaths({ format, content }: CurrentRow): ReadonlySet<string> | undefined {
  if (content === undefined) return undefined;
  const withParents = (path: string): readonly string[] =>
    path.split('.').map((_, at, segments) => segments.slice(0, at + 1).join('.'));
  try {
    const paths = [...parseStored(format, content).values.keys()];
    return new Set(paths.flatMap((path) => [path, ...withParents(plainPath(path))]));
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
