import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/**
 * Writes a file that a running process may load at any time. That process gets either the old or the new content.
 *
 * @param {string} file
 * @param {string} content
 */
export function replaceFile(file, content) {
  const temporary = `${file}.${process.pid}.new`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(temporary, content);
  renameSync(temporary, file);
}
