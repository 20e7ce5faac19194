import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { InvalidArgumentError } from '../base/errors.js';
import { ExitAttempt, withoutExitAsync } from '../base/exit-guard.js';
import { SchemaThread } from './schema-thread.js';
import {
  type Exports,
  importExports,
  isConfigFactory,
  readsProcessEnv,
  type SchemaCheck,
  schemaIn,
} from './schema.js';
import { type SchemaFile } from './thread.js';

/** It has an export, calls `exit`, and reads or imports `env`. A thread starts too slowly to try every module. */
const signsOfExitingEsModule = [/^export\b/m, /\bexit\(/, /\bprocess\.env\b|^import .*\benv\b/m];

/**
 * @param name the value of CONCLAVE_SCHEMA: `FILE`, `FILE#EXPORT` or a pattern, or several of them with commas.
 * @throws InvalidArgumentError (rejects).
 */
export async function loadSchema(name: string, root: string): Promise<SchemaCheck> {
  try {
    const files = filesNamedBy(name, root);
    const [first] = files;
    // A `registerAs` file can read variables while it loads, so this process must not cache it with a candidate's.
    if (files.length === 1 && first?.isNamed === true && !mentionsRegisterAs(first.path)) {
      const exports = await importUnlessExiting(first);
      const needsThread =
        exports === undefined ||
        Object.values(exports).some(isConfigFactory) ||
        readsProcessEnv(exports, first.exported);
      if (!needsThread) return schemaIn(exports, first.exported);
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

/** Undefined for a module that rejects the variables by exiting while it loads. Only a thread can load it with others. */
async function importUnlessExiting(file: SchemaFile): Promise<Exports | undefined> {
  // Node.js caches the failure of an ES module, so the application could not load it with the last good release.
  const source = readFileSync(file.path, 'utf8');
  const needsTrial = signsOfExitingEsModule.every((sign) => sign.test(source));
  if (
    needsTrial &&
    mayStartThreads() &&
    (await new SchemaThread(file.path, [file]).exitsWith({ ...process.env }))
  )
    return undefined;
  try {
    return await withoutExitAsync(() => importExports(file.path));
  } catch (error) {
    if (error instanceof ExitAttempt) return undefined;
    throw error;
  }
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

/** Node 20 has no glob function. `*` matches within a name, and `**` any number of folders. */
function matchesOf(pattern: string, root: string): string[] {
  const parts = pattern.split('/');
  const fixed = parts.findIndex((part) => part.includes('*'));
  const folder = resolve(root, parts.slice(0, fixed).join('/'));
  const source = parts
    .slice(fixed)
    .map((part) =>
      part === '**' ? '(/[^/]+)*' : `/${part.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '[^/]*')}`,
    );
  const wanted = new RegExp(`^${source.join('')}$`);
  const all = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
  return all
    .map((path) => `/${path.replaceAll('\\', '/')}`)
    .filter((path) => wanted.test(path) && /\.[cm]?js$/.test(path) && !path.includes('/node_modules/'))
    .sort()
    .map((path) => join(folder, path));
}

function mentionsRegisterAs(path: string): boolean {
  return /\bregisterAs\b/.test(readFileSync(path, 'utf8'));
}
