import { decodeTextLeniently, parseEnvFile } from '@conclave/config-model';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** Reads a file of the application. Undefined if it does not exist. */
export type ReadFile = (path: string) => string | undefined;

export function filesIn(root: string): ReadFile {
  return (path) => {
    try {
      return decodeTextLeniently(readFileSync(resolve(root, path)));
    } catch (error) {
      // A Python environment is often a folder named `.env`.
      if (['ENOENT', 'EISDIR'].includes((error as { code?: string }).code ?? '')) return undefined;
      throw error;
    }
  };
}

/**
 * The values in `.env`, which ConfigModule uses for variables that are not set. The application reads this file with
 * its own parser, so a malformed one is not ours to reject.
 */
export function envFileValues(read: ReadFile, path = '.env'): Readonly<Record<string, string>> {
  const text = read(path) ?? '';
  try {
    return Object.fromEntries(parseEnvFile(text).values);
  } catch {
    return {};
  }
}
