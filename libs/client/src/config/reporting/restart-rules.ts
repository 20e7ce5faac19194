import { type RestartRules } from '@conclave/config-model';
import { type ConfigSettings } from '../model/config-options.js';

export type RestartSettings = Pick<ConfigSettings, 'restartOnly' | 'preloaded' | 'wrapper' | 'wiring'>;

/**
 * Describes which keys of a namespace need a restart.
 *
 * @param classPaths the restart-only paths of config classes.
 * @param stored what other processes of the build have reported.
 */
export function restartRulesOf(
  { restartOnly, preloaded, wrapper, wiring }: RestartSettings,
  name: string,
  classPaths: readonly string[],
  stored: RestartRules | undefined,
): RestartRules {
  const command = (wrapper?.namespaces.includes(name) === true ? wrapper : wiring.command)?.restartRules;
  const paths = [restartOnly, classPaths, command?.paths ?? [], stored?.paths ?? []].flat();
  const variables = preloaded?.namespaces.includes(name) === true ? preloaded.permitted : command?.variables;
  // Only the application's own client knows its live variables.
  const isLauncher = wiring.role === 'preload' || wiring.command?.restartRules !== undefined;
  return {
    paths: [...new Set(paths)].sort(),
    variables: variables ?? stored?.variables,
    liveVariables: isLauncher ? stored?.liveVariables : wiring.liveSource?.names,
  };
}
