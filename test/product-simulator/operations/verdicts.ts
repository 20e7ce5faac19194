import { type ReleasePolicy } from '@conclave/center-api';
import { type Draw } from '../../simulator/world/fate.js';
import { paramsOf } from '../world/api.js';
import { appOf, common, marked, modePathOf, ownNamespaces, production, userOf } from '../world/cast.js';
import { Replica, type ReplicaOptions } from '../world/replica.js';
import { type World } from '../world/world.js';
import { patch } from './drafts.js';
import { kind, type Kinds, sometimes } from './operation.js';
import { overrideFields, proposal, submit } from './releases.js';

/** The last one is a handler that hangs. */
const harms = [
  ...['unhealthy', 'crash', 'stop'].flatMap((harm) => [`${harm}-after-0s`, `${harm}-after-4s`]),
  'unhealthy-after-90s',
];

function serving({ replicas }: World): readonly Replica[] {
  return replicas.filter(({ isAlive }) => isAlive);
}

function start(world: World, options: Omit<ReplicaOptions, 'id'>): void {
  void new Replica(world, { ...options, id: `${options.app}-${world.replicas.length}` });
}

function policyOf(draw: Draw): ReleasePolicy {
  return {
    percentage: sometimes(draw, 0.2, 50),
    timeoutMs: sometimes(draw, 0.35, draw.pick([10_000, 30_000])),
    rollBack: sometimes(draw, 0.6, true),
  };
}

/** No client waits for the verdict, as if every command were cancelled once it has sent its request. */
function release(modes: readonly string[]): Kinds[string] {
  return kind({
    weight: 0,
    args: (draw) => ({ mode: draw.pick(modes) }),
    options: (draw, { name }) => {
      const policy = sometimes(draw, 0.7, policyOf(draw));
      const sibling = ownNamespaces(appOf(name)).find((each) => each !== name);
      return {
        policy,
        skipRollback: sometimes(draw, policy?.rollBack ? 0 : 0.15, 'accepted'),
        also: sometimes(draw, name === common ? 0 : 0.2, sibling),
      };
    },
    run: async (world, { mode, policy, skipRollback, ...each }) => {
      const { env, serial } = each;
      const edit = (name: string, value: string): Promise<unknown> =>
        patch(world, { env, name }, { set: { [modePathOf(name)]: marked(value, name, serial) } });
      await edit(each.name, mode);
      if (each.also !== undefined) await edit(each.also, 'harmless');
      const request = proposal('POST /releases', { ...each, override: true }, { policy, skipRollback });
      await submit(world, each, [request]);
    },
  });
}

/** Releases with policies, and what happens to their fleet meanwhile. */
export const verdictKinds: Kinds = {
  'start-replicas': kind({
    weight: 0,
    args: (draw) => ({
      count: draw.between(1, 3),
      immune: draw.pick([0, 0, 1]),
      startMs: draw.pick([2_000, 2_000, 9_000, 25_000, 70_000]),
      stopMs: draw.pick([100, 1_000, 12_000]),
      handlerMs: draw.pick([undefined, 10, 1_500, 1_500, 6_000, 6_000]),
      restartMs: draw.pick([2_000, 10_000, 45_000]),
      keepsId: draw.chance(0.6),
    }),
    run: async (world, { name, count, immune, ...traits }) => {
      for (let number = 1; number <= count; number += 1)
        start(world, { ...traits, app: appOf(name), isImmune: number > 1 && number > count - immune });
      await world.time.advance(traits.startMs + 3_000);
    },
  }),
  'set-default': kind({
    weight: 0,
    args: (draw) => ({ rollbackOnFailure: draw.chance(0.7) }),
    run: (world, { env, serial, rollbackOnFailure }) => {
      // Production rolls back from the start, and an edit of another setting must not end that.
      const isImplied = env === production && serial === 1 && rollbackOnFailure;
      const body = isImplied ? { pauseOnWorseRequests: false } : { rollbackOnFailure };
      return world.api.call('root', 'PATCH /envs/{env}/policy', { env }, body);
    },
  }),
  'release-harmless': release(['harmless']),
  'release-harmful': release(harms),
  'colleague-rollback': kind({
    weight: 0,
    options: (draw) => ({ policy: sometimes(draw, 0.5, {}) }),
    run: (world, { policy, ...each }) => {
      const body = { ...paramsOf(each), ...overrideFields({ ...each, override: true }), policy };
      return submit(world, each, [{ user: userOf(each.name, 'admin'), route: 'POST /rollbacks', body }]);
    },
  }),
  'await-verdict': kind({
    weight: 0,
    run: ({ time, model }) => time.runUntil(() => !model.hasOpenVerdict(), 120_000),
  }),
  'replace-replica': kind({
    weight: 0,
    args: (draw) => ({ order: draw.pick(['together', 'start-first', 'stop-first'] as const) }),
    run: (world, { order }) => {
      const oldest = serving(world).at(0);
      if (oldest === undefined) return;
      world.time.after(order === 'stop-first' ? 5_000 : 0, () => start(world, oldest.options));
      world.time.after(order === 'start-first' ? oldest.options.startMs + 500 : 0, () => oldest.stop());
    },
  }),
  'scale-up': kind({
    weight: 0,
    run: (world) => {
      if (world.replicas.length > 0 && serving(world).length < 4) start(world, world.replicas[0].options);
    },
  }),
  'scale-down': kind({ weight: 0, run: (world) => serving(world).at(1)?.stop() }),
  'crash-replica': kind({ weight: 0, run: (world) => serving(world).at(0)?.crash() }),
  'kill-every-center': kind({
    weight: 0,
    args: (draw) => ({ seconds: draw.pick([1, 20, 70]) }),
    run: async (world, { seconds }) => {
      for (const center of await world.runningCenters()) center.kill();
      const from = world.time.now;
      await world.time.advance(seconds * 1_000);
      if (!world.hasCenter) world.notify('onOutage', world.time.now - from);
      await world.startCenters();
    },
  }),
};
