import { internalsOf } from '@conclave/client/internal';
import { Instances } from '../../apps/center/src/fleet/instance/instances.js';
import { RotationHolds } from '../../apps/center/src/fleet/instance/rotation-holds.js';
import { type VerdictRow } from '../../apps/center/src/fleet/verdict/verdict-row.js';
import { type Decision } from '../../apps/center/src/release/verdict/decision.js';
import { VerdictWrites } from '../../apps/center/src/release/verdict/verdict-writes.js';
import { type TestCenter } from '../../apps/center/src/testing/test-center.js';
import { type RestartGate } from '../../apps/cli/src/run/restart-gate.js';
import { script } from './operations/script.js';
import { type PlantedBug } from './planted-bug.js';
import { type World } from './world/world.js';
import { wrap } from './wrap-method.js';

/** In production, the bake of every release delays a revocation. */
const withoutBake = { env: 'dev', name: 'blog/main' };

/** Replaces each decision for which `change` returns another. */
export function decides(change: (decision: Decision) => Decision | false): (center: TestCenter) => void {
  return ({ app }) =>
    wrap(app.get(VerdictWrites), 'conclude', (conclude, stored, decision, ...rest) =>
      conclude(stored, change(decision) || decision, ...rest),
    );
}

/** Concludes a pending verdict with a rollback policy at a checkpoint, if `decide` returns a decision. */
function concludesEarly(
  decide: (row: VerdictRow, world: World) => Decision | false,
): (center: TestCenter, world: World) => void {
  return ({ app }, world) => {
    const writes = app.get(VerdictWrites);
    wrap(writes, 'checkpoint', async (checkpoint, stored, row, fence) => {
      const decision = row.policy.rollBack !== 'never' && decide(row, world);
      await (decision ? writes.conclude(stored, decision, fence) : checkpoint(stored, row, fence));
    });
  };
}

function countRejectionsAsClosed({ app }: TestCenter): void {
  wrap(app.get(Instances), 'progress', async (progressOf, ...args) => {
    const progress = await progressOf(...args);
    const count = progress.rejected;
    const rotations = progress.rotations?.map((each) => ({
      ...each,
      closed: each.closed + count,
      open: each.open - count,
    }));
    return { ...progress, ...(rotations && { rotations }) };
  });
}

/** Bugs in what instances report about a release, and in what the center concludes from that. */
export const outcomeBugs: readonly PlantedBug[] = [
  {
    name: 'handlers-not-awaited',
    signature: 'outcomes/working-without-success',
    seed: 3,
    operations: 30,
    client: ({ config }) =>
      wrap(config, 'onChange', (add, ref, handle) =>
        add(ref, (change) => void Promise.resolve(handle(change)).catch(() => undefined)),
      ),
  },
  {
    name: 'restart-not-awaited',
    signature: 'outcomes/working-without-start',
    seed: 4,
    operations: 6,
    wrapper: (instance) => Reflect.set(instance, 'awaitUp', () => Promise.resolve()),
  },
  {
    name: 'failed-restart-counts-as-confirmed',
    signature: 'outcomes/failed-restart-spreads',
    seed: 1,
    operations: 6,
    wrapper: (instance) =>
      wrap(Reflect.get(instance, 'turns') as RestartGate, 'report', (report, release) =>
        report(release, 'confirmed'),
      ),
  },
  {
    name: 'draining-pools-ignored',
    signature: 'outcomes/revoked-while-in-use',
    seed: 5,
    operations: script(withoutBake, ['start-pooled'], ['rotate-password'], ['wait', { seconds: 7 }]),
    client: ({ config }) => {
      const { resources } = internalsOf(config)!;
      wrap(resources, 'stateOf', (stateOf, ...args) => stateOf(...args) && 'closed');
      wrap(resources, 'statesWith', () => []);
    },
  },
  {
    name: 'rejection-counts-as-closed',
    signature: 'outcomes/revoked-while-in-use',
    seed: 6,
    operations: 3,
    center: countRejectionsAsClosed,
  },
  {
    name: 'copies-ignored',
    signature: 'outcomes/revoked-while-in-use',
    seed: 16,
    operations: 5,
    client: ({ config }) =>
      wrap(Reflect.get(internalsOf(config)!.rotations, 'copies') as { find(): unknown[] }, 'find', () => []),
  },
  {
    name: 'confirmed-during-bake',
    signature: 'outcomes/revoked-before-rollback',
    seed: 10,
    operations: 6,
    center: ({ app }) =>
      wrap(app.get(RotationHolds), 'of', async (holdsOf, ...args) => ({
        ...(await holdsOf(...args)),
        baking: new Set<string>(),
      })),
  },
  {
    name: 'lazy-client-counts-as-tested',
    signature: 'outcomes/revoked-without-success',
    seed: 67,
    operations: script(
      withoutBake,
      ['start-pooled'],
      ['rotate-login', { login: 'apiKey', quality: 'wrong' }],
      ['await-drain'],
    ),
    client: ({ config }) => wrap(internalsOf(config)!.resources, 'isTested', () => true),
  },
  {
    name: 'up-at-once',
    signature: 'outcomes/up-too-early',
    seed: 1,
    operations: 4,
    pod: (client) => client.markUp(),
  },
  {
    name: 'stop-not-noticed',
    signature: 'outcomes/failure-while-not-up',
    seed: 6,
    operations: 8,
    pod: (client) => wrap(client, 'stopAcquiring', () => undefined),
  },

  {
    name: 'crashes-count-as-success',
    signature: 'verdicts/false-success',
    seed: 24,
    operations: 5,
    center: decides(
      ({ row }) =>
        row.documents.some(({ evidence }) => evidence.some(({ cause }) => cause === 'crashed')) && {
          row: { ...row, state: 'untested' },
          toRollBack: [],
        },
    ),
  },
  {
    name: 'scale-down-rolls-back',
    signature: 'verdicts/false-failure',
    seed: 18,
    operations: 5,
    center: concludesEarly(
      (row, { replicas, time }) =>
        replicas.some(({ stoppedAt }) => stoppedAt <= time.now) && {
          row: { ...row, state: 'failed' },
          toRollBack: row.documents,
        },
    ),
  },
  {
    name: 'bake-skipped',
    signature: 'verdicts/early-success',
    seed: 1,
    operations: 5,
    center: concludesEarly(
      (row) => row.bake !== undefined && { row: { ...row, state: 'working' }, toRollBack: [] },
    ),
  },
  {
    name: 'cut-off-bake-counts-as-working',
    signature: 'verdicts/false-success',
    seed: 1130208,
    operations: 4,
    center: decides(
      ({ row }) =>
        row.state === 'untested' &&
        row.bake?.isRestarted === true && { row: { ...row, state: 'working' }, toRollBack: [] },
    ),
  },
  {
    name: 'rollback-ignores-policy',
    signature: 'verdicts/false-rollback',
    seed: 72,
    operations: 5,
    center: decides(({ row }) => row.state === 'failed' && { row, toRollBack: row.documents }),
  },
];
