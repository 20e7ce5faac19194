import { existsSync, readFileSync } from 'node:fs';
import { flakyFilesMax, hasRecovered, mayRepeat } from './test-retry.mjs';

/** @import { ExpectedSkip } from './expected-skips.mjs' */
/** @import { RunReport, SpecResult } from './test-report.mjs' */

/** @typedef {[report: string, exitCode: number | null]} Run */

/**
 * @param {string} path
 * @returns {RunReport | undefined}
 */
function readReport(path) {
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined;
}

/** Adds up the results of several Vitest runs. */
export class TestSummary {
  passed = 0;
  skipped = 0;
  /** @type {string[]} */
  failures = [];
  /** @type {string[]} */
  unexpectedSkips = [];
  /** @type {string[]} */
  flaky = [];

  /** @param {{ root: string, expected: readonly ExpectedSkip[], isStrict: boolean }} options */
  constructor(options) {
    this.options = options;
  }

  /** In strict mode, an unexpected skip is a failure. */
  get failed() {
    return this.failures.length + (this.options.isStrict ? this.unexpectedSkips.length : 0);
  }

  /**
   * @param {string} path of the report
   * @param {number | null} exitCode
   * @param {(spec: string) => Run} [runAlone] repeats a spec that has only timed out
   */
  addRun(path, exitCode, runAlone) {
    const report = readReport(path);
    if (report === undefined) {
      this.failures.push('Vitest wrote no report');
      return;
    }
    for (const spec of report.specs) {
      const isRepeated = runAlone !== undefined && !report.isBroken && mayRepeat(this.options.root, spec);
      this.addSpec(isRepeated ? this.repeat(spec, runAlone) : spec);
    }
    // An unhandled error or a crashed worker belongs to no test.
    if (exitCode !== 0 && !report.specs.some(({ hasFailed }) => hasFailed))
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
      ...this.flaky.map((text) => `FLAKY ${text}`),
      ...this.unexpectedSkips.map((title) => `Unexpected skip: ${title}`),
      ...this.failures.map((title) => `Failed: ${title}`),
      `${this.skipped} skipped, ${this.unexpectedSkips.length} of them unexpected`,
      `${this.passed} passed, ${this.failed} failed`,
    ];
  }

  /**
   * @private
   * @param {SpecResult} first
   * @param {(spec: string) => Run} runAlone
   * @returns {SpecResult} the result that counts
   */
  repeat(first, runAlone) {
    const [{ title, message }] = first.errors;
    const error = `${first.path}${title && ` > ${title}`}: ${message}`;
    if (this.flaky.length >= flakyFilesMax) {
      this.flaky.push(`${error} (not repeated: more than ${flakyFilesMax} files timed out)`);
      return first;
    }
    const [report, exitCode] = runAlone(first.path);
    const second = readReport(report)?.specs.find(({ path }) => path === first.path);
    const hasPassed = exitCode === 0 && second !== undefined && hasRecovered(first, second);
    this.flaky.push(`${error} (${hasPassed ? 'passed alone' : 'failed again'})`);
    return hasPassed ? second : first;
  }

  /**
   * @private
   * @param {SpecResult} result
   */
  addSpec({ path, hasFailed, tests }) {
    for (const { title, state } of tests) {
      if (state === 'passed') this.passed++;
      else if (state === 'failed') this.failures.push(`${path} > ${title}`);
      else this.addSkip(path, title);
    }
    // A spec that fails to load, or fails in a hook, has no failed test.
    if (hasFailed && tests.every(({ state }) => state !== 'failed')) this.failures.push(path);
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
