import { realpathSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { type Environment, removeInherited } from './marks.js';

/** `job` gets the variables, but does not stay an instance. `test` must get none, not even inherited ones. */
export type Role = 'instance' | 'job' | 'test' | 'none';

export interface ProcessFacts {
  readonly environment: Environment;
  /** The main script, with symbolic links resolved. */
  readonly script: string;
  readonly isMainThread: boolean;
}

/** They inherit NODE_OPTIONS, but only start or build the application, which runs the preload itself. */
const launchers =
  /\/node_modules\/(npm|yarn|pnpm|corepack|nodemon|typescript|@nestjs\/cli|@conclave\/server)\/|\/(np[mx]-cli|pnp[mx]|yarn(-[\d.]+)?|conclave-check)\.[cm]?js$/;
/** They set NODE_ENV only after the preload. */
const testRunners = /\/node_modules\/(jest|jest-cli|vitest)\//;
/** It exits without closing anything, which would look like a crashed instance. */
const jobs = /\/node_modules\/typeorm\//;

export function roleOf({ environment, script, isMainThread: isMain }: ProcessFacts): Role {
  const { CONCLAVE_PRELOAD: mode, NODE_ENV, JEST_WORKER_ID } = environment;
  const path = script.replaceAll('\\', '/');
  if (!isMain || mode === 'off' || launchers.test(path)) return 'none';
  const isRunner = JEST_WORKER_ID !== undefined || testRunners.test(path);
  if ((NODE_ENV === 'test' || isRunner) && mode !== 'on') return 'test';
  return isRunner || jobs.test(path) ? 'job' : 'instance';
}

/** The role of this process. A test loses the variables that it has inherited from a preload. */
export function decideRole(): Exclude<Role, 'test'> {
  const role = roleOf({ environment: process.env, script: mainScript(), isMainThread });
  if (role !== 'test') return role;
  removeInherited(process.env);
  return 'none';
}

function mainScript(): string {
  const [, script = ''] = process.argv;
  try {
    return script && realpathSync(script);
  } catch {
    return script;
  }
}
