import { readFileSync } from 'node:fs';
import { decodeTextLeniently } from '@conclave/config-model';
import { type Command } from 'commander';
import { readConfigFile } from '../options/config-file.js';
import { OptionsError } from '../options/options-error.js';
import { RestoreUsageError } from './restore-error.js';

/** The settings that a restore and the restored member must agree on. */
const identity = [
  'name',
  'dataDir',
  'walDir',
  'initialCluster',
  'initialClusterToken',
  'initialAdvertisePeerUrls',
] as const;

/** Reads the flags that the command line omits from `--config-file`. */
export function applyConfigFile(command: Command): void {
  const { configFile } = command.opts<{ configFile?: string }>();
  if (configFile === undefined) return;
  const { given, mistakes } = readConfigFile(configFile, decodeTextLeniently(readFileSync(configFile)));
  if (mistakes.length > 0) throw new RestoreUsageError(new OptionsError(mistakes).message);
  for (const name of identity) {
    const value = given.get(name)?.text;
    if (value !== undefined && command.getOptionValueSource(name) !== 'cli')
      command.setOptionValue(name, value);
  }
}
