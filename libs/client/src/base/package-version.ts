import { readFileSync } from 'node:fs';

/** The version of the package in the working directory. That need not be a package, so nothing here is an error. */
export function packageVersion(): string | undefined {
  try {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version?: unknown };
    return typeof version === 'string' ? version : undefined;
  } catch {
    return undefined;
  }
}
