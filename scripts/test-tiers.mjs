// Assigns every spec to exactly one tier by its path. The tiers are the projects of vitest.config.ts.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const tiers = /** @type {const} */ (['quick', 'system', 'faults', 'mutants', 'upgrade', 'extended']);

/** @typedef {(typeof tiers)[number]} Tier */

/**
 * Path prefixes that override the default of {@link tierOf}.
 *
 * @type {Readonly<Record<Tier, readonly string[]>>}
 */
export const overrides = {
  quick: ['test/architecture/', 'test/e2e/smoke.spec.ts'],
  // Unit specs that need a system package.
  system: [
    'apps/center/src/identity/token/find-ca.spec.ts',
    'apps/server/src/certificates/certs-command.spec.ts',
    'apps/server/src/engine/backend/lmdb-space.spec.ts',
    'apps/server/src/http-api/gateway-etcd.spec.ts',
    'apps/server/src/options/identity.spec.ts',
    'libs/client/src/remote/tls/tls-source.spec.ts',
    // These take too much of the quick tier's budget.
    'apps/center/src/activity/audit/',
    'apps/center/src/activity/explain/',
    'apps/center/src/activity/webhook/',
    'apps/center/src/application/requests/requests.spec.ts',
    'apps/center/src/editing/lifecycle/',
    'apps/center/src/editing/secret/',
    'apps/center/src/fleet/coordination/',
    'apps/center/src/fleet/declared/',
    'apps/center/src/fleet/journal/',
    'apps/center/src/fleet/scheduled-jobs/scheduled-jobs.spec.ts',
    'apps/center/src/pipeline/preflight/',
    'apps/center/src/release/delivery/',
    'apps/center/src/release/restore/restore.property.spec.ts',
    'apps/center/src/release/rollout/aborts.spec.ts',
    'apps/center/src/release/rollout/cohort-shards.spec.ts',
    'apps/center/src/release/rollout/containment.spec.ts',
    'apps/center/src/release/rollout/jobs.spec.ts',
    'apps/center/src/release/rollout/outcomes.spec.ts',
    'apps/center/src/release/rollout/requests/',
    'apps/center/src/release/rollout/restart-only.spec.ts',
    'apps/center/src/release/rollout/secret-rollouts.spec.ts',
    'apps/center/src/release/timeline/timeline.spec.ts',
    'apps/center/src/release/trial/trials.spec.ts',
    'apps/console/src/first-run/snippet.spec.ts',
    'apps/server/src/backup/backup-schedule.spec.ts',
    'apps/server/src/embed.spec.ts',
    'apps/server/src/engine/auth/touched-keys.spec.ts',
    'apps/server/src/engine/backend/lmdb-backend.spec.ts',
    'apps/server/src/engine/backend/lmdb-crash.spec.ts',
    'apps/server/src/engine/backend/lmdb-file.spec.ts',
    'apps/server/src/engine/damage/',
    'apps/server/src/engine/mvcc/mvcc-store.property.spec.ts',
    'apps/server/src/engine/platform/disk-contract.spec.ts',
    'apps/server/src/engine/raft/cluster.spec.ts',
    'apps/server/src/engine/replica/',
    'apps/server/src/engine/requests/auth/auth.spec.ts',
    'apps/server/src/engine/requests/concurrency/concurrency.spec.ts',
    'apps/server/src/engine/requests/kv/sliced-read.spec.ts',
    'apps/server/src/engine/requests/maintenance/maintenance.spec.ts',
    'apps/server/src/engine/requests/space/last-reserve.spec.ts',
    'apps/server/src/engine/requests/space/space-quota.spec.ts',
    'apps/server/src/engine/requests/space/usage-reporter.spec.ts',
    'apps/server/src/engine/snapshot/install-crash.spec.ts',
    'apps/server/src/engine/snapshot/snapshot-file.spec.ts',
    'apps/server/src/engine/wal/segment-reuse.spec.ts',
    'apps/server/src/engine/wal/wal.spec.ts',
    'apps/server/src/engine/watch/watch-hub.property.spec.ts',
    'apps/server/src/etcd-snapshot/conversion.spec.ts',
    'apps/server/src/http-api/http-api.spec.ts',
    'apps/server/src/init/init-command.spec.ts',
    'apps/server/src/peer/grpc-peer-transport.spec.ts',
    'apps/server/src/peer/snapshot-transfer.spec.ts',
    'apps/server/src/peer/twin.spec.ts',
    'apps/server/src/supervisor/center-supervisor.spec.ts',
    'libs/center-api/src/archive/convert-document.spec.ts',
    'libs/center-api/src/archive/source.spec.ts',
    'libs/client/src/nest/config/running-equals-new.spec.ts',
    'libs/client/src/nest/schedules/cron-once.spec.ts',
    'libs/client/src/remote/connection/spreading.spec.ts',
    'libs/client/src/services/jobs/due-time.spec.ts',
    'libs/client/src/services/jobs/jobs.spec.ts',
    'libs/client/src/services/jobs/local-values.spec.ts',
    'libs/client/src/services/topics.spec.ts',
    'libs/config-model/src/editing/generated-edits.spec.ts',
    'libs/grpc/src/grpc/gradual-drain.spec.ts',
    'libs/grpc/src/http2/http2.fuzz.spec.ts',
    'scripts/ci-run.spec.ts',
    'scripts/test-retry.spec.ts',
    'scripts/test-summary.spec.ts',
  ],
  // These keep whole clusters or simulations under load, so they do not share the cores with other specs.
  faults: [
    'test/product-simulator/',
    'test/production/flood.spec.ts',
    'test/production/runbooks.spec.ts',
    'test/robustness/clocks/',
    'test/robustness/cluster/administration.spec.ts',
    'test/robustness/cluster/cluster.spec.ts',
    'test/robustness/cluster/namespace-network.spec.ts',
    'test/robustness/kill-nine.spec.ts',
    'test/robustness/mutual-exclusion/',
    'test/robustness/pause.spec.ts',
    'test/robustness/storage-faults/',
  ],
  mutants: ['test/simulator/mutants/'],
  // These install from the npm registry: an earlier release, or the dependencies of a new application.
  upgrade: [
    'test/drill/drill.spec.ts',
    'test/e2e/center/secrets.spec.ts',
    'test/e2e/cluster/upgrade.spec.ts',
    'test/e2e/cluster/damage-upgrade.spec.ts',
    'test/e2e/cluster/disaster-drill.spec.ts',
    'test/e2e/cluster/restore-rollback.spec.ts',
    'test/e2e/cluster/rollout-upgrade.spec.ts',
    'test/e2e/cluster/cohort-upgrade.spec.ts',
    'test/e2e/cluster/approval-upgrade.spec.ts',
    'test/e2e/cluster/release-rules-upgrade.spec.ts',
    'test/e2e/cluster/scope-migration.spec.ts',
    'test/e2e/cluster/mixed-hand-offs.spec.ts',
    'test/e2e/cluster/mixed-fleet.spec.ts',
    'test/e2e/cluster/outcome-upgrade.spec.ts',
    'test/e2e/cluster/sign-in-upgrade.spec.ts',
    'test/e2e/cluster/token-upgrade.spec.ts',
    'test/e2e/cluster/verdict-recovery.spec.ts',
    'test/e2e/cluster/verdict-upgrade.spec.ts',
    'test/e2e/cluster/webhook-upgrade.spec.ts',
    'test/e2e/cluster/production-upgrade.spec.ts',
    'test/e2e/packages/applications.spec.ts',
    'test/e2e/packages/node-24.spec.ts',
    'test/e2e/packages/reference-app.spec.ts',
    // It adds an address to this machine, at which a browser aborts its requests. This tier and `faults` have no browser.
    'test/production/production-page.spec.ts',
  ],
  // Slow specs outside the release path.
  extended: [
    'apps/server/src/engine/backend/lmdb-install.spec.ts',
    'apps/server/src/engine/mvcc/key-pages.spec.ts',
    'apps/server/src/restore/snapshot-command.spec.ts',
    'test/compat/differential.spec.ts',
    'test/e2e/center/data-directory.spec.ts',
    'test/e2e/center/export-import.spec.ts',
    'test/e2e/center/import.spec.ts',
    'test/e2e/center/index.spec.ts',
    'test/e2e/center/layout.spec.ts',
    'test/e2e/center/leaving.spec.ts',
    'test/e2e/center/proxies.spec.ts',
    'test/e2e/center/recover-namespace.spec.ts',
    'test/e2e/center/sign-in-on-etcd.spec.ts',
    'test/e2e/center/stories/cluster.spec.ts',
    'test/e2e/center/vanished-instances.spec.ts',
    'test/e2e/cli/full-store.spec.ts',
    'test/e2e/cluster/first-start.spec.ts',
    'test/e2e/cluster/force-new-cluster.spec.ts',
    'test/e2e/demo.spec.ts',
    'test/e2e/docker/',
    'test/e2e/packages/bundled-nest.spec.ts',
    'test/e2e/packages/bundled.spec.ts',
    'test/e2e/packages/installations.spec.ts',
    'test/e2e/server/foreign-settings.spec.ts',
    'test/e2e/server/scheduled-backups.spec.ts',
    'test/e2e/server/start.spec.ts',
    'test/production/main.spec.ts',
    'test/robustness/cluster/foreign-members.spec.ts',
    'test/robustness/floods/',
    'test/robustness/wal-crash-states/',
    'test/simulator/cluster.spec.ts',
    'test/simulator/simulator.spec.ts',
    'test/simulator/workers/',
  ],
};

/** Small files that take long. Without earlier results, Vitest starts large files first, and these would finish alone. */
export const startedFirst = [
  'test/drill/drill.spec.ts',
  'test/e2e/cluster/production-upgrade.spec.ts',
  'test/e2e/packages/applications.spec.ts',
  'test/e2e/packages/reference-app.spec.ts',
  'test/product-simulator/product-simulator.spec.ts',
  'test/production/production-page.spec.ts',
];

/**
 * @param {string} spec path from the repository root
 * @returns {Tier}
 */
export function tierOf(spec) {
  const listed = tiers.find((tier) => overrides[tier].some((prefix) => spec.startsWith(prefix)));
  return listed ?? (spec.startsWith('test/') ? 'system' : 'quick');
}

/**
 * @param {string} root
 * @returns {string[]} the paths of all specs, relative to `root`
 */
export function findSpecs(root, folder = '') {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = folder + entry.name;
    if (!entry.isDirectory()) return /\.spec\.(tsx?|mjs)$/.test(path) ? [path] : [];
    // The examples are projects of their own. test/e2e/packages runs their specs against the packed packages.
    if (path === 'examples') return [];
    return /^(\..*|node_modules|dist|.*\.etcd)$/.test(entry.name) ? [] : findSpecs(root, `${path}/`);
  });
}

const clusterFixtures =
  /\b(ClusterFixture|(Member|Tested|Loaded)Cluster|Production(Cluster|Console|Fixture)|Local(Compose|Helm)|initialCluster)\b/;

/**
 * Separates the specs of a tier that name a cluster fixture, so that fewer of them run at once.
 *
 * @param {string} root
 * @param {Tier} tier
 * @returns {{ clusters: string[], others: string[] }}
 */
export function groupByLoad(root, tier) {
  const specs = findSpecs(root).filter((spec) => tierOf(spec) === tier);
  const clusters = specs.filter(
    (spec) =>
      spec.startsWith('test/production/') ||
      (spec.startsWith('test/') && clusterFixtures.test(readFileSync(join(root, spec), 'utf8'))),
  );
  return { clusters, others: specs.filter((spec) => !clusters.includes(spec)) };
}
