import { appOf } from '../world/cast.js';
import { Pod } from '../world/pod.js';
import { type World } from '../world/world.js';
import { kind, type Kinds } from './operation.js';

function serving({ pods }: World): readonly Pod[] {
  return pods.filter(({ phase }) => phase === 'starting' || phase === 'up');
}

/** Events of instances that start and stop slowly. None waits, so the next operations meet them in those phases. */
export const podKinds: Kinds = {
  'start-pods': kind({
    weight: 0,
    args: (draw) => ({
      count: draw.between(1, 3),
      startMs: draw.pick([2_000, 9_000, 40_000]),
      stopMs: draw.pick([1_000, 12_000, 25_000]),
    }),
    run: (world, { env, name, serial, count, startMs, stopMs }) => {
      const app = appOf(name);
      for (let number = 0; number < count; number += 1)
        void new Pod(world, { env, app, id: `${app}-slow-${serial}-${number}`, startMs, stopMs });
    },
  }),
  'replace-pod': kind({
    weight: 0,
    run: (world, { serial }) => {
      const oldest = serving(world).at(0);
      if (oldest === undefined) return;
      void new Pod(world, { ...oldest.options, id: `${oldest.options.app}-slow-${serial}` });
      oldest.stop();
    },
  }),
  'crash-pods': kind({
    weight: 0,
    args: (draw) => ({ count: draw.pick([1, 3]) }),
    run: (world, { count }) =>
      serving(world)
        .slice(0, count)
        .forEach((pod) => pod.crash()),
  }),
};
