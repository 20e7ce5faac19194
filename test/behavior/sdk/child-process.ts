import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';

const preloadFolder = join(import.meta.dirname, '../../../libs/client/dist/preload');

/** The URL of a built module of the preload. */
export function preloadModule(name: string): string {
  return pathToFileURL(join(preloadFolder, name)).href;
}

/** Runs Node.js in a folder, which also holds its cache, and parses its output. It inherits only `PATH`. */
export async function jsonOfNode(
  folder: string,
  words: readonly string[],
  variables: Readonly<Record<string, string>>,
): Promise<unknown> {
  const env = {
    PATH: process.env['PATH'],
    XDG_CACHE_HOME: folder,
    CONCLAVE_START_TIMEOUT: '60s',
    ...variables,
  };
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: folder, env });
  return JSON.parse(stdout);
}
