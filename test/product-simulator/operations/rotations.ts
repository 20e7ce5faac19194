import { Secret } from '../model/values.js';
import { strictSizeMax } from '../world/builds.js';
import { appOf, marked, ownNamespaces } from '../world/cast.js';
import { type LoginPath, loginPaths, type Quality } from '../world/logins.js';
import { type World } from '../world/world.js';
import { patch, setSecret } from './drafts.js';
import { kind, type Kinds, type Target } from './operation.js';
import { proposal, submit } from './releases.js';

const path = 'password';

/** Longer than a transaction and the delay of a report. */
const drainMs = 12_000;
/** Long enough for an expiring login to fail. */
const bakeMs = 20_000;

function release(world: World, { env, name }: Target, fields?: object): Promise<void> {
  const place = { env, name, override: true, allowMissingKeys: true };
  return submit(world, place, [proposal('POST /releases', place, fields)]);
}

async function rotate(world: World, each: Target): Promise<void> {
  await setSecret(world, each, { path, value: marked('secret', each.name, each.serial) });
  await release(world, each);
}

function setLogin(world: World, each: Target, login: LoginPath, quality: Quality): Promise<unknown> {
  return setSecret(world, each, {
    path: login,
    value: marked(`${quality}-${login}`, each.name, each.serial),
  });
}

/** The operations of a seed's fifth run. They have no weight, because `rotationPlanOf` draws them. */
export const rotationKinds: Kinds = {
  'start-pooled': kind({
    weight: 0,
    run: async (world, each) => {
      const app = appOf(each.name);
      world.loginNamespace = each.name;
      for (const login of loginPaths) await setLogin(world, each, login, 'secret');
      for (const name of ownNamespaces(app)) await rotate(world, { ...each, name });
      for (const [at, build] of (['lenient', 'normal', 'strict'] as const).entries())
        world.fleet.start({ env: each.env, app, id: `${app}-pod-${each.serial}-${at}`, build });
      await world.time.advance(drainMs);
    },
  }),
  'rotate-password': kind({ weight: 0, run: rotate }),
  'rotate-login': kind({
    weight: 0,
    options: (draw) => ({
      login: draw.pick<LoginPath>(['apiKey', 'dbLogin', 'dbLogin']),
      quality: draw.pick<Quality>(['secret', 'wrong', 'expiring']),
      bakes: draw.chance(0.7),
    }),
    run: async (world, { login = 'dbLogin', quality = 'secret', bakes, ...each }) => {
      const target = { ...each, name: world.loginNamespace ?? each.name };
      await setLogin(world, target, login, quality);
      await release(world, target, bakes ? { policy: { rollBack: true, bakeMs } } : {});
    },
  }),
  // Strict builds reject the release, and keep the previous password.
  'rotate-with-size': kind({
    weight: 0,
    run: async (world, each) => {
      await patch(world, each, { set: { size: strictSizeMax + 1 } });
      await rotate(world, each);
    },
  }),
  'reset-size': kind({
    weight: 0,
    run: async (world, each) => {
      await patch(world, each, { remove: ['size'] });
      await release(world, each);
    },
  }),
  'copy-password': kind({
    weight: 0,
    run: async (world, each) => {
      const current = world.model.published.document(each.env, each.name)?.values.get(path);
      const other = { ...each, name: ownNamespaces(appOf(each.name)).find((name) => name !== each.name)! };
      if (!(current instanceof Secret)) return;
      await setSecret(world, other, { path, value: current.cleartext });
      await release(world, other);
    },
  }),
  'await-drain': kind({ weight: 0, run: (world) => world.time.advance(drainMs) }),
};
