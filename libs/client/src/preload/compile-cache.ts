import { hash } from 'node:crypto';
import { lstatSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { enableCompileCache, flushCompileCache } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { nodeRuntime } from '../base/runtime.js';
import { type Environment } from '../process/marks.js';

/** The user has decided about the cache, or measures coverage, which cached code makes less precise. */
const exclusions = ['NODE_DISABLE_COMPILE_CACHE', 'NODE_COMPILE_CACHE', 'NODE_V8_COVERAGE'];
/** The application has usually loaded its modules by then. */
const saveMs = 2_000;
/** Node.js keeps a file for each module path and Node.js version, and never deletes one. */
const deploymentsMax = 10;
/** A deployment in place can rename files too, so even a folder in use is rebuilt after this time. */
const lifetimeMs = 30 * 24 * 60 * 60_000;

/** Makes Node.js cache the compiled code of the modules that load from now on, also those of the application. */
export function cacheCompiledCode(): void {
  const folder = compileCacheFolder(process.env, nodeRuntime.clock.wall());
  if (folder === undefined) return;
  enableCompileCache(folder);
  // Node.js saves the cache at the exit, but not when a signal kills the process.
  nodeRuntime.clock.setTimer(saveMs, flushCompileCache);
}

/**
 * Returns the folder of this deployment if an earlier start has created it. The first start only creates it, and deletes
 * old ones: filling a cache takes time, which a container that starts once would lose.
 */
export function compileCacheFolder(environment: Readonly<Environment>, now: number): string | undefined {
  if (exclusions.some((name) => environment[name])) return undefined;
  try {
    const root = privateRoot(environment);
    if (root === undefined) return undefined;
    const deployment = JSON.stringify([process.version, process.cwd(), import.meta.url]);
    const folder = join(root, hash('sha256', deployment).slice(0, 16));
    if (now - modifiedAt(folder) < lifetimeMs) return folder;
    deleteOldFolders(root, now);
    mkdirSync(folder);
  } catch {
    // The file system is read-only, Node's permission model denies the access, or another start was faster.
  }
  return undefined;
}

/** Undefined unless only this user can write to the folder, because its files are executed. */
function privateRoot(environment: Readonly<Environment>): string | undefined {
  const uid = process.getuid?.();
  const root = resolve(environment['XDG_CACHE_HOME'] || tmpdir(), `conclave-compiled-${uid ?? 'user'}`);
  const entry = lstatSync(root, { throwIfNoEntry: false });
  if (entry === undefined) {
    mkdirSync(root, { mode: 0o700 });
    return root;
  }
  // Windows has neither owner IDs nor modes, and its temporary folder is per user.
  const isPrivate = uid === undefined || (entry.uid === uid && (entry.mode & 0o022) === 0);
  return entry.isDirectory() && isPrivate ? root : undefined;
}

/** Leaves room for one more. An application whose folder is deleted keeps running, and a later start fills it again. */
function deleteOldFolders(root: string, now: number): void {
  const newestFirst = readdirSync(root)
    .map((name) => join(root, name))
    .map((path) => ({ path, ageMs: now - modifiedAt(path) }))
    .sort((a, b) => a.ageMs - b.ageMs);
  for (const [at, { path, ageMs }] of newestFirst.entries())
    if (at >= deploymentsMax - 1 || ageMs >= lifetimeMs) rmSync(path, { recursive: true, force: true });
}

/** Node.js writes into a subfolder, so this is when a cache was first filled. 0 for a missing folder. */
function modifiedAt(folder: string): number {
  return lstatSync(folder, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
