import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';

/** Explains why the storage engine cannot load; undefined if nothing suggests that. */
export function storageProblem(): string | undefined {
  return missingLibraryProblem() ?? glibcProblem();
}

/** npm reports success without an optional dependency that it cannot download. LMDB may also have been compiled here. */
export function missingLibraryProblem(
  name = `@lmdb/lmdb-${process.platform}-${process.arch}`,
  canLoad: () => boolean = canLoadLmdb,
): string | undefined {
  if (isInstalled(name) || canLoad()) return undefined;
  return (
    `cannot load the storage engine: the package ${name} is not installed. Nothing was changed. ` +
    'Install Conclave again with access to an npm registry, and without --omit=optional.'
  );
}

function isInstalled(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(name);
    return true;
  } catch {
    return false;
  }
}

/**
 * Explains why LMDB's prebuilt binary cannot run on this machine; undefined if it can. The version alone does not
 * decide, because LMDB may have been compiled here.
 */
export function glibcProblem(
  version: string = glibcVersion(),
  canLoad: () => boolean = canLoadLmdb,
): string | undefined {
  const minor = /^2\.(\d+)/.exec(version)?.[1];
  if (minor === undefined || Number(minor) >= 34 || canLoad()) return undefined;
  return (
    `cannot load the storage engine: it needs glibc 2.34 or later, and this machine has ${version}. Nothing was changed. ` +
    'Use the container image, or a system such as Debian 12, Ubuntu 22.04 or RHEL 9.'
  );
}

/** Empty on systems without glibc. */
function glibcVersion(): string {
  if (process.platform !== 'linux') return '';
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  return header.glibcVersionRuntime ?? '';
}

/** Runs in the child process. The published package bundles LMDB, so the child cannot import it by name. */
export async function loadLmdb(): Promise<void> {
  await import('../engine/backend/lmdb-tables.js');
}

/** Uses a child process, because an incompatible binary can crash the process that loads it. */
function canLoadLmdb(): boolean {
  const script = 'import(process.argv[1]).then((module) => module.loadLmdb())';
  return spawnSync(process.execPath, ['--eval', script, import.meta.url], { stdio: 'ignore' }).status === 0;
}
