import { appOf } from '../world/cast.js';
import { type World } from '../world/world.js';
import { Wrapper, type WrapperOptions } from '../world/wrapper.js';
import { kind, type Kinds } from './operation.js';

const replacementMs = 5_000;
const freezeMs = 25_000;

function start(world: World, options: WrapperOptions): void {
  world.wrappers.push(new Wrapper(world, options));
}

/** Applies an event to one instance, usually one that is restarting. */
function befall(
  weight: number,
  event: (wrapper: Wrapper, world: World, serial: number) => void,
): Kinds[string] {
  return kind({
    weight,
    args: (draw) => ({ prefersRestarting: draw.chance(0.7) }),
    run: (world, { prefersRestarting, serial }) => {
      const alive = world.wrappers.filter(({ isAlive }) => isAlive);
      const wrapper = alive.find(({ isUp }) => prefersRestarting && !isUp) ?? alive.at(0);
      if (wrapper !== undefined) event(wrapper, world, serial);
    },
  });
}

/** An orchestrator starts another instance for one that has ended. */
function replace(how: 'stop' | 'crash'): (wrapper: Wrapper, world: World, serial: number) => void {
  return (wrapper, world, serial) => {
    wrapper[how]();
    const id = `${wrapper.options.app}-run-${serial}`;
    world.time.after(replacementMs, () => start(world, { ...wrapper.options, id }));
  };
}

/** Events of instances under `conclave run --restart`. */
export const wrapperKinds: Kinds = {
  'start-wrappers': kind({
    weight: 0,
    args: (draw) => ({
      count: draw.between(2, 4),
      hasHealthCheck: draw.chance(0.6),
      startMs: draw.pick([1_000, 12_000]),
    }),
    run: async (world, { env, name, serial, count, hasHealthCheck, startMs }) => {
      const app = appOf(name);
      for (let number = 0; number < count; number += 1)
        start(world, { env, app, id: `${app}-run-${serial}-${number}`, hasHealthCheck, startMs });
      await world.time.advance(startMs + replacementMs);
    },
  }),
  'await-restarts': kind({
    weight: 1,
    args: (draw) => ({ seconds: draw.pick([3, 20, 50, 90]) }),
    run: (world, { seconds }) => world.time.advance(seconds * 1_000),
  }),
  'stop-wrapper': befall(1, replace('stop')),
  'crash-wrapper': befall(1, replace('crash')),
  'freeze-wrapper': befall(0.5, (wrapper, world) => {
    wrapper.process.freeze(freezeMs);
    world.disturb(`${wrapper.options.id} freezes`, freezeMs);
  }),
};
