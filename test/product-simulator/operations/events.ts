import { type Draw } from '../../simulator/world/fate.js';
import { type Build } from '../world/builds.js';
import { appOf, common, otherApp, type Place } from '../world/cast.js';
import { Connection } from '../world/connection.js';
import { type Instance } from '../world/instance.js';
import { Process } from '../world/time.js';
import { type World } from '../world/world.js';
import { kind, type Kinds, sometimes, type Target } from './operation.js';

const instancesPerAppMax = 4;

const malformedReports: readonly string[] = [
  'not json',
  ...[
    { labels: { zone: { toString: 1 } }, namespaces: {} },
    { labels: null, namespaces: [] },
    { labels: {}, namespaces: { '': { state: 'applied' } } },
    { labels: {}, namespaces: { 'shop/main': { state: 7, release: -1, extends: 'x' } } },
    { labels: {}, namespaces: {}, health: [], keyIds: {}, capabilities: 'all', startedAt: 'now' },
  ].map((fields) => JSON.stringify({ version: 1, sdk: '0.6.0', ...fields })),
];

interface Launch {
  readonly build?: Build | undefined;
  readonly lacksKey?: boolean | undefined;
  readonly foreign?: string | undefined;
  readonly restarts?: number | undefined;
}

function launch(draw: Draw, { name }: Target): Launch {
  const foreign = draw.pick([`${otherApp(appOf(name))}/db`, `${otherApp(appOf(name))}/db`, common]);
  return {
    build: sometimes(draw, 0.4, draw.chance(0.1) ? 'verbose' : 'strict'),
    lacksKey: sometimes(draw, 0.06, true),
    foreign: sometimes(draw, 0.12, foreign),
    restarts: sometimes(draw, 0.3, 1),
  };
}

function start(world: World, each: Target & Launch, number: number): void {
  const { env, serial, build = 'normal', lacksKey = false, foreign, restarts } = each;
  const app = appOf(each.name);
  world.fleet.start({ env, app, id: `${app}-pod-${serial}-${number}`, build, lacksKey, foreign, restarts });
}

function fleetOf(world: World, { env, name }: Place): readonly Instance[] {
  return world.fleet.alive(env, appOf(name));
}

/** Applies an event to some instances of an app. */
function befall(weight: number, event: (instance: Instance) => void): Kinds[string] {
  return kind({
    weight,
    next: ['start', 'set-invalid', 'set-size', 'wait'],
    args: (draw) => ({
      which: draw.pick(['oldest', 'newest', 'canary'] as const),
      count: draw.pick([1, 1, 2, 4]),
    }),
    run: (world, { which, count, ...each }) => {
      const all = fleetOf(world, each);
      const canaries = all.filter(({ options }) => world.model.published.graysOf(options.id).length > 0);
      const ordered = { oldest: all, newest: all.toReversed(), canary: canaries }[which];
      ordered.slice(0, count).forEach(event);
    },
  });
}

function centerFault(weight: number, fault: 'lose-response' | 'kill'): Kinds[string] {
  return kind({
    weight,
    options: (draw) => ({ afterWrites: sometimes(draw, 0.7, draw.between(1, 6)) }),
    run: (world, { afterWrites = 0 }) => void (world.pendingFault = { kind: fault, writes: afterWrites }),
  });
}

/** Events that no user requests from the center. */
export const eventKinds: Kinds = {
  wait: kind({
    weight: 8,
    args: (draw) => ({ seconds: draw.pick([2, 5, 10, 20, 35]) }),
    run: (world, { seconds }) => world.time.advance(seconds * 1_000),
  }),
  start: kind({
    weight: 7,
    args: (draw) => ({ count: draw.between(1, instancesPerAppMax) }),
    options: launch,
    run: async (world, each) => {
      for (
        let number = 0;
        number < each.count && fleetOf(world, each).length < instancesPerAppMax;
        number += 1
      ) {
        start(world, each, number);
        await world.time.advance(100);
      }
    },
  }),
  deploy: kind({
    weight: 2,
    next: ['apply', 'promote', 'rollback', 'wait'],
    options: launch,
    run: async (world, each) => {
      for (const [number, instance] of fleetOf(world, each).entries()) {
        start(world, each, number);
        await world.time.advance(1_000);
        instance.stop();
        await world.time.advance(2_000);
      }
    },
  }),
  stop: befall(1.5, (instance) => instance.stop()),
  crash: befall(2, (instance) => instance.crash()),
  freeze: befall(1, (instance) => instance.freeze(25_000)),
  'malformed-report': kind({
    weight: 0.7,
    args: (draw) => ({ text: draw.pick(malformedReports) }),
    run: async (world, { env, name, serial, text }) => {
      const app = appOf(name);
      const [username, password] = world.fleet.deployment(env, app).token.split(':');
      const connection = new Connection(world.store.nextMember(), new Process(world.time));
      const client = connection.client(world.newRandom('reporter'), { auth: { username, password } });
      world.notify('onMalformedReport', app);
      await world.time.complete(client.kv.put(world.model.reportKey(env, app, `${app}-odd-${serial}`), text));
      connection.kill();
    },
  }),
  'lose-response': centerFault(2, 'lose-response'),
  'kill-center': centerFault(0.5, 'kill'),
  'freeze-center': kind({
    weight: 0.5,
    args: (draw) => ({ index: draw.below(2), seconds: draw.pick([3, 12, 30]) }),
    run: async (world, { index, seconds }) => {
      (await world.runningCenters()).at(-index)!.process.freeze(seconds * 1_000);
      world.disturb('a center freezes', seconds * 1_000);
    },
  }),
};
