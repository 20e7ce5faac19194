// Decides whether a failed spec may run again. In doubt it may not, because a second run can hide a product fault.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** @import { SpecError, SpecResult } from './test-report.mjs' */

/** `.ci/run` applies the same limit to the sum of all tiers. */
export const flakyFilesMax = 3;

const excludedPaths = [
  // Starting and stopping
  /^test\/(production|upgrade|e2e\/(cluster|docker))\//,
  /\b((re)?start|stop|shutdown|ending|drain|kill|supervisor|embed)/,
  /\/(demo|dev|run|waits|lock-session|data-directory|installations)[./]/,
  // Simulators and fault histories
  /simulat|\b(robustness|linearizability|faults|failures|crash|outages|loss|lost|frozen|engine|money-transfer)\b/,
  /\/(stories\/cluster|center\/console)\./,
  // Property and security tests
  /property|fuzz|secur|secret|\b(isolation|identity|sign-in|logins?|auth|tls)\b/,
  /certificate|revocation|permissions|encrypted|keyring|\b(access|grants|token|users)\b/,
];

const generatesCases = /fast-check|\bseeds?\b|Seeded/;
const startsOrStops = /\b((re)?start|stop|shut|exit|kill|crash|clos(e|ing)|drain|ends\b|SIG(TERM|INT|KILL))/i;

/**
 * @param {string} root
 * @param {string} spec path from `root`
 * @returns {boolean} whether a hang in this spec is a finding in itself
 */
export function isNeverRepeated(root, spec) {
  return (
    excludedPaths.some((pattern) => pattern.test(spec)) ||
    generatesCases.test(readFileSync(join(root, spec), 'utf8')) ||
    readFileSync(join(root, 'test/security/README.md'), 'utf8').includes(spec)
  );
}

/**
 * Hooks other than `beforeAll` do not count, because they may have waited for a process to stop.
 *
 * @param {SpecError} error
 * @returns {boolean}
 */
function isTimeout({ phase, message }) {
  const [, subject] = /^(Test|Hook) timed out in \d+ms\.$/.exec(message) ?? [];
  return subject === 'Test' || (subject === 'Hook' && phase === 'setup');
}

/**
 * After a timeout in `beforeAll`, the suite's `afterAll` fails on the fixture that was never assigned.
 *
 * @param {SpecError} error
 * @param {SpecError | undefined} previous
 * @returns {boolean}
 */
function isMissingFixture({ phase, title, message }, previous) {
  return (
    phase === 'setup' &&
    previous?.title === title &&
    message.startsWith('Cannot read properties of undefined')
  );
}

/**
 * @param {string} root
 * @param {SpecResult} result
 * @returns {boolean}
 */
export function mayRepeat(root, { path, hasFailed, errors, unmetPolls }) {
  return (
    hasFailed &&
    unmetPolls === 0 &&
    errors.length > 0 &&
    errors.every((error, index) => isTimeout(error) || isMissingFixture(error, errors[index - 1])) &&
    !errors.some(({ title }) => startsOrStops.test(title)) &&
    !isNeverRepeated(root, path)
  );
}

/**
 * A test that the second run skips has not recovered.
 *
 * @param {SpecResult} first
 * @param {SpecResult} second
 * @returns {boolean}
 */
export function hasRecovered(first, second) {
  const passed = new Set(second.tests.filter(({ state }) => state === 'passed').map(({ title }) => title));
  const hasRun = first.tests.filter(({ state }) => state !== 'skipped');
  return !second.hasFailed && passed.size > 0 && hasRun.every(({ title }) => passed.has(title));
}
