import { ConfigModelError, plainPath } from '@conclave/config-model';
import { type Say } from '../texts/texts.js';

/** A key as its user wrote it, without the escapes of its dots. A path from a URL or a report can be malformed, and is shown as it is. */
export function pathText(path: string): string {
  try {
    return plainPath(path);
  } catch (error) {
    if (error instanceof ConfigModelError) return path;
    throw error;
  }
}

export function pathsText(paths: readonly string[], say: Say): string {
  return paths.map(pathText).join(say('listSeparator'));
}
