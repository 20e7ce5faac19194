import { realpathSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { type Environment, hasInherited, isHiddenUrl } from './marks.js';

/**
 * A `tool` gets the variables, but is no instance. A `test` must get none, not even inherited ones. With `none`, the
 * preload does nothing.
 */
export type Role = 'instance' | 'tool' | 'test' | 'none';

export interface ProcessFacts {
  readonly environment: Readonly<Environment>;
  /** The main script, with symbolic links resolved. Empty for `node -e` and the REPL. */
  readonly script: string;
  readonly isMainThread: boolean;
  /** Node's own flags. */
  readonly flags?: readonly string[];
}

/** They inherit NODE_OPTIONS, but only start or build the application, which runs the preload itself. */
const launchers =
  /\/node_modules\/(npm|yarn|pnpm|corepack|nodemon|pm2|typescript|@nestjs\/cli|@conclave\/server)\/|\/(np[mx]-cli|pnp[mx]|yarn(-[\d.]+)?|conclave-check)\.[cm]?js$/;
/** They set NODE_ENV only after the preload. */
const testRunners = /\/node_modules\/(jest|jest-cli|vitest)\//;
/** Test runners set these for their workers, whose child processes inherit them. */
const runnerVariables = ['JEST_WORKER_ID', 'NODE_TEST_CONTEXT', 'VITEST'];
/** Wrappers need the variables too: they expand them, or would replace them with those of a `.env` file. */
const tools =
  /\/node_modules\/(typeorm|prisma|knex|sequelize-cli|@mikro-orm\/cli|cross-env|env-cmd|dotenv-cli|@dotenvx\/dotenvx|concurrently|npm-run-all2?|wait-on|rimraf|tsx|ts-node-dev\/lib\/bin\.js$)(\/|$)/;
/** PM2 loads the application into these scripts. */
export const pm2Container = /[\\/]pm2[\\/]lib[\\/]ProcessContainer(Fork)?\.js$/;

export function roleOf(facts: ProcessFacts): Role {
  const mode = facts.environment['CONCLAVE_PRELOAD'];
  const path = portable(facts.script);
  if (!facts.isMainThread || mode === 'off' || launchers.test(path) || installsDependency(facts.environment))
    return 'none';
  if (isTest(facts) && mode !== 'on' && !mayBeDeployment(facts)) return 'test';
  return mode === 'tool' || isTestRunner(facts) || tools.test(path) ? 'tool' : 'instance';
}

export function isTest(facts: ProcessFacts): boolean {
  return facts.environment['NODE_ENV'] === 'test' || isTestRunner(facts);
}

/**
 * True if only `NODE_ENV=test` suggests a test, and the process has a URL. It can also be a deployment to an
 * environment named test, so `CONCLAVE_PRELOAD` must decide.
 */
export function mayBeDeployment(facts: ProcessFacts): boolean {
  const { environment } = facts;
  const hasUrl = Boolean(environment['CONCLAVE_URL']?.trim());
  const isKnownTest = isTestRunner(facts) || isHiddenUrl(environment) !== undefined;
  return environment['NODE_ENV'] === 'test' && hasUrl && !isKnownTest;
}

/** False if the preload lets the process start without a URL. Packages also run in builds and editors, which have none. */
export function needsUrl(facts: ProcessFacts): boolean {
  const { environment, script } = facts;
  if (isTest(facts) || hasInherited(environment)) return false;
  return environment['NODE_ENV'] === 'production' || !portable(script).includes('/node_modules/');
}

export function processFacts(): ProcessFacts {
  const [, main = ''] = process.argv;
  const script = resolved(main);
  const hosted = pm2Container.test(script) ? process.env['pm_exec_path'] : undefined;
  return {
    environment: process.env,
    script: hosted === undefined ? script : resolved(hosted),
    isMainThread,
    flags: process.execArgv,
  };
}

export function isTestRunner({ environment, script, flags = [] }: ProcessFacts): boolean {
  // Without isolation, `node --test` runs the files in its own process, and sets no variable.
  const isWorker = runnerVariables.some((name) => environment[name] !== undefined);
  return isWorker || flags.includes('--test') || testRunners.test(portable(script));
}

/** The install script of a dependency runs in that package's folder, before the application is built. */
function installsDependency({
  npm_lifecycle_event: event = '',
  npm_package_json: path = '',
}: Environment): boolean {
  return /^((pre|post)?install|prepare)$/.test(event) && portable(path).includes('/node_modules/');
}

function portable(path: string): string {
  return path.replaceAll('\\', '/');
}

function resolved(script: string): string {
  try {
    return script && realpathSync(script);
  } catch {
    return script;
  }
}
