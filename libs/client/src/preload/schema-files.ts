import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { InvalidArgumentError } from '../base/errors.js';
import { ExitAttempt, withoutExitAsync } from '../base/exit-guard.js';
import { type Environment } from '../process/marks.js';
import { SchemaThread } from './schema-thread.js';
import {
  type Exports,
  importExports,
  isConfigFactory,
  readsProcessEnv,
  type ReleasedEnvironment,
  type SchemaCheck,
  schemaIn,
} from './schema.js';
import { type SchemaFile } from './thread.js';

/** An import of a package that reads no variable while it loads. */
const validationImport =
  /\b(?:import\s*(?:[\w$*{},\s]+?\bfrom\s*)?|require\(\s*)(['"])(?:joi|zod(?:\/[\w/]+)?|valibot|class-validator|class-transformer|reflect-metadata|tslib)\1/g;

/**
 * @param name the value of CONCLAVE_SCHEMA: `FILE`, `FILE#EXPORT` or a pattern, or several of them with commas.
 * @param released undefined if the variables of this process are final.
 * @throws InvalidArgumentError (rejects).
 */
export async function loadSchema(
  name: string,
  root: string,
  released?: ReleasedEnvironment,
): Promise<SchemaCheck> {
  try {
    const files = filesNamedBy(name, root);
    const [first] = files;
    // A `registerAs` file can read variables while it loads, so this process must not cache it with a candidate's.
    if (files.length === 1 && first?.isNamed === true && !mentionsRegisterAs(first.path)) {
      if (released !== undefined && (await readsWhileLoading(first, released))) {
        const convert = (variables: Environment): Promise<Exports | undefined> =>
          released.isApplied() ? convertInProcess(first, variables) : Promise.resolve(undefined);
        return new SchemaThread(name, files, { isolatesChecks: true, convert }).check;
      }
      const check = await checkInProcess(first);
      if (check !== undefined) return check;
    }
    if (!mayStartThreads())
      throw new Error(
        'load factories, registerAs files, lists of files and files that exit while they load run in a thread; start Node with --allow-worker',
      );
    return new SchemaThread(name, files).check;
  } catch (error) {
    throw new InvalidArgumentError(`cannot use the schema ${name}: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

/**
 * True if the module or one of its imports reads a released variable while it loads. Node.js caches a module, and also
 * the failure of an ES module, so the application would get the values of a candidate that is then rejected.
 */
async function readsWhileLoading(file: SchemaFile, { permits }: ReleasedEnvironment): Promise<boolean> {
  // A thread starts slowly, so a file that evidently cannot reach `process.env` is not tried.
  const source = readFileSync(file.path, 'utf8').replace(validationImport, '');
  if (!/\b(process|import|require)\b|\bfrom\s*['"]/.test(source) || !mayStartThreads()) return false;
  return new SchemaThread(file.path, [file]).loadingDependsOn({ ...process.env }, permits);
}

/** Undefined for a module that needs a thread, because it exits while it loads or its exports read `process.env`. */
async function checkInProcess({ path, exported }: SchemaFile): Promise<SchemaCheck | undefined> {
  try {
    const exports = await withoutExitAsync(() => importExports(path));
    const needsThread = Object.values(exports).some(isConfigFactory) || readsProcessEnv(exports, exported);
    return needsThread ? undefined : schemaIn(exports, exported);
  } catch (error) {
    if (error instanceof ExitAttempt) return undefined;
    throw error;
  }
}

/** The results of the application's own copy of the schema, which may be instances of its classes. */
async function convertInProcess(file: SchemaFile, variables: Environment): Promise<Exports | undefined> {
  // The thread has accepted the variables, so a module that cannot load here must not reject them.
  const check = await checkInProcess(file).catch(() => undefined);
  let results: Exports | undefined;
  await check?.(variables, (values) => (results = values));
  return results;
}

function mayStartThreads(): boolean {
  return !('permission' in process) || process.permission.has('worker');
}

function filesNamedBy(name: string, root: string): readonly SchemaFile[] {
  const isOneFile = existsSync(resolve(root, name.replace(/#[\w$]+$/, '')));
  const items = isOneFile ? [name] : name.split(',').map((item) => item.trim());
  return items.flatMap((item): SchemaFile[] => {
    const [, file = item, exported] = /^(.*)#([\w$]+)$/.exec(item) ?? [];
    const isNamed = isOneFile || !file.includes('*');
    if (file === '') throw new Error('a file name is empty; remove the extra comma');
    const paths = isNamed ? [resolve(root, file)].filter((path) => existsSync(path)) : matchesOf(file, root);
    if (paths.length === 0)
      throw new Error(
        isNamed
          ? `${resolve(root, file)} does not exist; build the application, and name the compiled .js file`
          : `no file matches ${resolve(root, file)}; build the application, or remove this pattern`,
      );
    return paths.map((path) => ({ path, exported, isNamed }));
  });
}

/** The compiled files outside `node_modules` that match a pattern. */
function matchesOf(pattern: string, root: string): string[] {
  return globSync(pattern, { cwd: root, exclude: (path) => basename(path) === 'node_modules' })
    .filter((path) => /\.[cm]?js$/.test(path))
    .sort()
    .map((path) => resolve(root, path));
}

function mentionsRegisterAs(path: string): boolean {
  return /\bregisterAs\b/.test(readFileSync(path, 'utf8'));
}
