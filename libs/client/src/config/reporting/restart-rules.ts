import { type RestartRules } from '@conclave/config-model';
import { type ConfigSettings } from '../model/config-options.js';

export type RestartSettings = Pick<ConfigSettings, 'restartOnly' | 'preloaded' | 'wiring'>;

/**
 * Describes which keys of a namespace need a restart.
 *
 * @param classPaths the restart-only paths of config classes.
 * @param stored what other processes of the build have reported.
 */
export function restartRulesOf(
  { restartOnly, preloaded, wiring }: RestartSettings,
  name: string,
  classPaths: readonly string[],
  stored: RestartRules | undefined,
): RestartRules {
  const { link, isPreload } = wiring;
  const isLinked = link?.namespaces.includes(name) === true;
  const command = isLinked ? link.restartRules : wiring.restartRules;
  const paths = [restartOnly, classPaths, command?.paths ?? [], stored?.paths ?? []].flat();
  const variables = preloaded?.namespaces.includes(name) === true ? preloaded.permitted : command?.variables;
  // Only the application's own client knows its live variables.
  const isLauncher = isPreload === true || wiring.restartRules !== undefined;
  return {
    paths: [...new Set(paths)].sort(),
    variables: variables ?? stored?.variables,
    liveVariables: isLauncher ? stored?.liveVariables : wiring.liveVariables,
  };
}
