import { variableNaming } from '../output/variables.js';
import { type RestartRules } from './declared-row.js';
import { PathPatterns } from './path-patterns.js';

/** Returns a test of whether a change of a path needs a restart. */
export function restartTest({
  paths,
  variables,
  liveVariables = [],
}: RestartRules): (path: string) => boolean {
  const patterns = new PathPatterns(paths.map((path) => [path, true] as const));
  const naming = variables && variableNaming(variables);
  return (path) => {
    if (patterns.match(path).relation !== 'outside') return true;
    if (naming === undefined) return false;
    const names = [naming.nameOf(path), path].filter(naming.permits);
    return names.length > 0 && !names.some((name) => liveVariables.includes(name));
  };
}
