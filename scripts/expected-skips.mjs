// The only tests that may be skipped in CI. Each entry is a spec and, unless all its tests are meant, part of a title.

/** @typedef {readonly [spec: string, title?: string]} ExpectedSkip */

/** @type {readonly ExpectedSkip[]} */
const fullRunOnly = [
  ['apps/server/src/start/flag-limits.spec.ts', 'with one limit alone'],
  ['test/compat/patroni.spec.ts'],
  ['test/e2e/center/first-run.spec.ts'],
  ['test/e2e/center/killed-index.spec.ts'],
  ['test/e2e/cli/login.spec.ts', 'in every other command'],
  ['test/e2e/cluster/cohort-upgrade.spec.ts'],
  ['test/e2e/cluster/upgrade.spec.ts', 'a cluster of the first release'],
  ['test/e2e/cluster/sign-in-upgrade.spec.ts', 'next to the center of 63fc425'],
  ['test/e2e/cluster/webhook-upgrade.spec.ts'],
  ['test/e2e/docker/center-alerts.spec.ts'],
  ['test/e2e/docker/runbooks.spec.ts'],
  ['test/e2e/packages/adoption.spec.ts', 'in other setups'],
  ['test/e2e/packages/examples.spec.ts', 'the examples'],
  ['test/e2e/packages/guide.spec.ts', 'the samples of all pages'],
  ['test/e2e/packages/installations.spec.ts', 'with npm'],
  ['test/e2e/packages/nest-cli.spec.ts'],
  ['test/e2e/server/etcdctl.spec.ts', 'passes the performance check'],
  ['test/production/runbooks.spec.ts'],
  ['test/robustness/cluster/damaged-states.spec.ts'],
  ['test/robustness/cluster/planted-bugs.spec.ts'],
  ['test/robustness/mutual-exclusion/mutual-exclusion.spec.ts', 'show a gate that does not compare tokens'],
  [
    'test/robustness/mutual-exclusion/mutual-exclusion.spec.ts',
    'show a client that believes until the receipt of a keep-alive + TTL',
  ],
  ['test/security/login-times.spec.ts', 'and takes as long'],
];

/** @type {readonly ExpectedSkip[]} */
const notApplicable = [
  ['test/e2e/center/index.spec.ts', 'on PostgreSQL replaces a file'],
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
