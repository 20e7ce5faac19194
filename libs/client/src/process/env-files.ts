import { readFileSync, statSync } from 'node:fs';
import { parseEnv } from 'node:util';

type StartCommand = Pick<NodeJS.Process, 'execArgv' | 'argv' | 'env'>;

/**
 * The variables that come from a file in the start command. Node.js or dotenv has loaded it before the SDK, so only
 * the values show that: a variable counts if it equals its line in the file.
 */
export function variablesFromFiles(command: StartCommand): Readonly<Record<string, string>> {
  const lines = envFilesOf(command).flatMap((path) => Object.entries(valuesIn(path)));
  return Object.fromEntries(
    lines.flatMap(([name, value]) =>
      value !== undefined && command.env[name] === value ? [[name, value]] : [],
    ),
  );
}

function envFilesOf({ execArgv, argv, env }: StartCommand): readonly string[] {
  const ofNode = execArgv.flatMap((flag, index) => {
    const match = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(flag);
    return match === null ? [] : (match[1] ?? execArgv[index + 1] ?? []);
  });
  if (![...execArgv, env['NODE_OPTIONS'] ?? ''].some((flag) => flag.includes('dotenv/config'))) return ofNode;
  const named = argv.flatMap((argument) => /^dotenv_config_path=(.+)$/.exec(argument)?.[1] ?? []);
  return [...ofNode, named.at(-1) ?? env['DOTENV_CONFIG_PATH'] ?? '.env'];
}

/** An optional file can be missing, and a pipe cannot be read again. */
function valuesIn(path: string): NodeJS.Dict<string> {
  try {
    return statSync(path).isFile() ? parseEnv(readFileSync(path, 'utf8')) : {};
  } catch {
    return {};
  }
}
