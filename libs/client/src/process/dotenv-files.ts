import { parseEnvFile } from '@conclave/config-model';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** The file that dotenv would load for this path now. The working directory can change later. */
export function dotenvPath(path: string): string {
  return resolve(path);
}

/**
 * The values that dotenv loads from a file. It always decodes UTF-8, and ignores a missing file.
 *
 * @throws for a file that is unreadable or has a malformed line.
 */
export function dotenvValues(path: string): ReadonlyMap<string, string> {
  return existsSync(path) ? parseEnvFile(readFileSync(path, 'utf8')).values : new Map();
}
