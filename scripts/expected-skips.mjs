// The only tests that may be skipped in CI. Each entry is a spec and, unless all its tests are meant, part of a title.

/** @typedef {readonly [spec: string, title?: string]} ExpectedSkip */

/** @type {readonly ExpectedSkip[]} */
const fullRunOnly = [
  ['apps/server/src/start/flag-limits.spec.ts', 'with one limit alone'],
  ['test/e2e/cli/login.spec.ts', 'in every other command'],
  ['test/e2e/packages/adoption.spec.ts', 'in other setups'],
  ['test/e2e/packages/examples.spec.ts', 'the examples'],
  ['test/e2e/packages/installations.spec.ts', 'with npm'],
  ['test/e2e/server/etcdctl.spec.ts', 'passes the performance check'],
  ['test/robustness/mutual-exclusion/mutual-exclusion.spec.ts', 'show a gate that does not compare tokens'],
  [
    'test/robustness/mutual-exclusion/mutual-exclusion.spec.ts',
    'show a client that believes until the receipt of a keep-alive + TTL',
  ],
  ['test/security/login-times.spec.ts', 'and takes as long'],
];

/** @type {readonly ExpectedSkip[]} */
const notApplicable = [
  ['test/behavior/center/index.spec.ts', 'on PostgreSQL replaces a file'],
  ['test/security/certificates-over-json.spec.ts', 'of etcd takes the token'],
];

/**
 * File permissions do not restrict root.
 *
 * @type {readonly ExpectedSkip[]}
 */
const unprivilegedOnly = [
  ['apps/server/src/engine/platform/directory-lock.spec.ts', 'a read-only directory'],
];

/**
 * @param {{ isFull: boolean, isRoot: boolean }} run
 * @returns {ExpectedSkip[]}
 */
export function expectedSkips({ isFull, isRoot }) {
  return [...notApplicable, ...(isFull ? [] : fullRunOnly), ...(isRoot ? unprivilegedOnly : [])];
}
