import { statSync } from 'node:fs';
import { envFileValues, filesIn } from '../process/application-files.js';

/** The values of each file, by its path. */
export type EnvFiles = ReadonlyMap<string, Readonly<Record<string, string>>>;

/** The files that the start command names for Node.js or dotenv, which load them before the preload runs. */
export function namedEnvFiles({
  execArgv,
  argv,
  env,
}: Pick<NodeJS.Process, 'execArgv' | 'argv' | 'env'>): EnvFiles {
  const ofNode = execArgv.flatMap((flag, index) => {
    const match = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(flag);
    return match === null ? [] : (match[1] ?? execArgv[index + 1] ?? []);
  });
  const ofDotenv = argv.flatMap((argument) => /^dotenv_config_path=(.+)$/.exec(argument)?.[1] ?? []);
  const paths = [...ofNode, ...ofDotenv, env['DOTENV_CONFIG_PATH'] ?? []].flat();
  return new Map(paths.map((path) => [path, valuesIn(path)]));
}

/** The values only serve a warning, so neither an unreadable file nor a pipe may stop the start. */
function valuesIn(path: string): Readonly<Record<string, string>> {
  try {
    return statSync(path).isFile() ? envFileValues(filesIn(process.cwd()), path) : {};
  } catch {
    return {};
  }
}
