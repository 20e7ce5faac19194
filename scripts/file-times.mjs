// Measures each spec file. Vitest's JSON report omits imports and `beforeAll`, where fixtures spend their time.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';

/** @import { TestModule } from 'vitest/node' */

const listedFiles = 20;

/** A Vitest reporter that appends one row per spec to the file that `CONCLAVE_FILE_TIMES` names. */
export default class FileTimes {
  /** @param {TestModule} spec */
  onTestModuleEnd(spec) {
    const { collectDuration, duration } = spec.diagnostic();
    const seconds = ((collectDuration + duration) / 1000).toFixed(1);
    const path = relative(spec.project.config.root, spec.moduleId);
    const row = `${seconds.padStart(7)} s  ${spec.project.name.padEnd(8)}  ${path}\n`;
    appendFileSync(String(process.env['CONCLAVE_FILE_TIMES']), row);
  }
}

/**
 * @param {string} file the reporter's rows
 * @returns {string[]} `.ci/run` merges these rows of all tiers.
 */
export function slowestFiles(file) {
  if (!existsSync(file)) return [];
  const rows = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return ['Slowest files:', ...rows.sort((a, b) => parseFloat(b) - parseFloat(a)).slice(0, listedFiles)];
}
