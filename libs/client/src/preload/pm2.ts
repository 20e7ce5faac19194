import { appendFileSync } from 'node:fs';
import { removeInherited } from '../process/marks.js';
import { pm2Container } from '../process/process-role.js';

/** A worker of PM2's cluster mode, before PM2 has loaded the application into it. */
export interface Pm2Worker {
  /** The variables that come only from the daemon, and so from whichever shell started it. */
  readonly foreign: readonly string[];
  /** Writes to the application's error log, because stderr is still the daemon's. */
  readonly log: (text: string) => void;
  /** Call it after the preload, so that PM2 does not undo its changes. */
  leave(): void;
}

/**
 * A cluster worker inherits the daemon's environment, and gets the application's from `pm2_env` only after `--import`
 * has run. This applies it earlier. Undefined in other processes.
 */
export function enterPm2Worker(): Pm2Worker | undefined {
  const { env } = process;
  const text = env['pm2_env'];
  if (text === undefined || !pm2Container.test(process.argv[1] ?? '')) return undefined;
  const given = JSON.parse(text) as Record<string, unknown>;
  // PM2 also passes its own settings this way. It converts them like this.
  const own = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
  removeInherited(env);
  const foreign = Object.keys(env).filter((name) => !Object.hasOwn(own, name));
  for (const name of foreign) if (name.startsWith('CONCLAVE_')) Reflect.deleteProperty(env, name);
  Object.assign(env, own);
  const { pm_cwd: folder, pm_err_log_path: errorLog } = own;
  if (folder !== undefined) process.chdir(folder);
  return {
    foreign,
    log: (line) => appendOrPrint(errorLog, line),
    leave: () => {
      for (const name of Object.keys(own)) if (env[name] !== own[name]) given[name] = env[name];
      env['pm2_env'] = JSON.stringify(given);
    },
  };
}

function appendOrPrint(path: string | undefined, text: string): void {
  try {
    appendFileSync(path ?? '', text);
  } catch {
    process.stderr.write(text);
  }
}
