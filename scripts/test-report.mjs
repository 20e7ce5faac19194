// Vitest's own JSON report omits unhandled errors, those of a suite's hooks, and the message of a timeout.
import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';

/** @import { TestCase, TestModule, TestSuite } from 'vitest/node' */

/**
 * @typedef {object} SpecError
 * @property {string} title of the test or suite; empty for the whole file
 * @property {'setup' | 'test' | 'teardown'} phase `setup` if none of the suite's tests has run
 * @property {string} message the first line
 */

/**
 * @typedef {object} SpecResult
 * @property {string} path from the repository root
 * @property {boolean} hasFailed
 * @property {{ title: string, state: string }[]} tests
 * @property {SpecError[]} errors
 * @property {number | undefined} unmetPolls see test/wait-timeout.ts
 */

/**
 * @typedef {object} RunReport
 * @property {SpecResult[]} specs
 * @property {boolean} isBroken the run was interrupted, or had an error that belongs to no test
 */

/** A Vitest reporter that writes a {@link RunReport} to the file that `CONCLAVE_TEST_REPORT` names. */
export default class TestReport {
  /**
   * @param {readonly TestModule[]} specs
   * @param {readonly unknown[]} unhandledErrors
   * @param {string} reason
   */
  onTestRunEnd(specs, unhandledErrors, reason) {
    /** @type {RunReport} */
    const report = {
      specs: specs.map(resultOf),
      isBroken: unhandledErrors.length > 0 || reason === 'interrupted',
    };
    writeFileSync(String(process.env['CONCLAVE_TEST_REPORT']), JSON.stringify(report));
  }
}

/**
 * @param {TestModule} spec
 * @returns {SpecResult}
 */
function resultOf(spec) {
  const tests = [...spec.children.allTests()];
  return {
    path: relative(spec.project.config.root, spec.moduleId),
    hasFailed: spec.state() === 'failed',
    tests: tests.map((test) => ({ title: titleOf(test), state: test.result().state })),
    errors: [spec, ...spec.children.allSuites(), ...tests].flatMap(errorsOf),
    unmetPolls: /** @type {{ unmetPolls?: number }} */ (spec.meta()).unmetPolls,
  };
}

/**
 * @param {TestModule | TestSuite | TestCase} task
 * @returns {SpecError[]}
 */
function errorsOf(task) {
  const errors = task.type === 'test' ? (task.result().errors ?? []) : task.errors();
  return errors.map(({ message }) => ({
    title: titleOf(task),
    phase: phaseOf(task),
    message: String(message).split('\n')[0],
  }));
}

/**
 * @param {TestModule | TestSuite | TestCase} task
 * @returns {SpecError['phase']}
 */
function phaseOf(task) {
  if (task.type === 'test') return 'test';
  return [...task.children.allTests()].every((test) => test.result().state === 'skipped')
    ? 'setup'
    : 'teardown';
}

/**
 * @param {TestModule | TestSuite | TestCase} task
 * @returns {string}
 */
function titleOf(task) {
  return task.type === 'module' ? '' : `${titleOf(task.parent)} ${task.name}`.trimStart();
}
