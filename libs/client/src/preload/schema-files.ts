import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { InvalidArgumentError } from '../base/errors.js';
import { SchemaThread } from './schema-thread.js';
import { importExports, isConfigFactory, readsProcessEnv, type SchemaCheck, schemaIn } from './schema.js';
import { type SchemaFile } from './thread.js';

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
      const exports = await importExports(first.path);
      const needsThread =
        Object.values(exports).some(isConfigFactory) || readsProcessEnv(exports, first.exported);
      if (!needsThread) return schemaIn(exports, first.exported);
    }
    if ('permission' in process && !process.permission.has('worker'))
      throw new Error(
        'load factories, registerAs files and lists of files run in a thread; start Node with --allow-worker',
      );
    return new SchemaThread(name, files).check;
  } catch (error) {
    throw new InvalidArgumentError(`cannot use the schema ${name}: ${(error as Error).message}`, {
      cause: error,
    });
  }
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
