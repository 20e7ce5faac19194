import { existsSync, readFileSync } from 'node:fs';
import { relative } from 'node:path';

/** @import { ExpectedSkip } from './expected-skips.mjs' */

/**
 * One spec in Vitest's JSON report.
 *
 * @typedef {object} SpecResult
 * @property {string} name
 * @property {string} status
 * @property {{ fullName: string, status: string }[]} assertionResults
 */

/** Adds up the results of several Vitest runs. */
export class TestSummary {
  passed = 0;
  skipped = 0;
  /** @type {string[]} */
  failures = [];
  /** @type {string[]} */
  unexpectedSkips = [];

  /** @param {{ root: string, expected: readonly ExpectedSkip[], isStrict: boolean }} options */
  constructor(options) {
    this.options = options;
  }

  /** In strict mode, an unexpected skip is a failure. */
  get failed() {
    return this.failures.length + (this.options.isStrict ? this.unexpectedSkips.length : 0);
  }

  /**
   * @param {string} report path of the JSON report
   * @param {number | null} exitCode
   */
  addRun(report, exitCode) {
    if (!existsSync(report)) {
      this.failures.push('Vitest wrote no report');
      return;
    }
    const before = this.failures.length;
    for (const spec of JSON.parse(readFileSync(report, 'utf8')).testResults) this.addSpec(spec);
    // An unhandled error or a crashed worker belongs to no test.
    if (exitCode !== 0 && this.failures.length === before)
      this.failures.push(`Vitest exited with ${exitCode}`);
  }

  /**
   * Some specs register their variants only for installed tools, so Vitest cannot report those as skipped.
   *
   * @param {string} name Debian package
   */
  addMissingPackage(name) {
    this.skipped++;
    this.unexpectedSkips.push(`tests that need the package ${name}`);
  }

  /** @returns {string[]} `.ci/run` parses the last two lines. */
  lines() {
    return [
      ...this.unexpectedSkips.map((title) => `Unexpected skip: ${title}`),
      ...this.failures.map((title) => `Failed: ${title}`),
      `${this.skipped} skipped, ${this.unexpectedSkips.length} of them unexpected`,
      `${this.passed} passed, ${this.failed} failed`,
    ];
  }

  /**
   * @private
   * @param {SpecResult} result
   */
  addSpec({ name, status, assertionResults }) {
    const spec = relative(this.options.root, name);
    for (const test of assertionResults) {
      if (test.status === 'passed') this.passed++;
      else if (test.status === 'failed') this.failures.push(`${spec} > ${test.fullName}`);
      else this.addSkip(spec, test.fullName);
    }
    // A spec that fails to load, or fails in a hook, has no failed test.
    if (status === 'failed' && assertionResults.every((test) => test.status !== 'failed'))
      this.failures.push(spec);
  }

  /**
   * @private
   * @param {string} spec
   * @param {string} title
   */
  addSkip(spec, title) {
    this.skipped++;
    const isExpected = this.options.expected.some(
      ([path, part = '']) => path === spec && title.includes(part),
    );
    if (!isExpected) this.unexpectedSkips.push(`${spec} > ${title}`);
  }
}
