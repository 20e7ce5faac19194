import { ns, paramsOf } from '../world/api.js';
import { appOf, masterKeys, otherApp, type Place, userOf } from '../world/cast.js';
import { type World } from '../world/world.js';
import { kind, type Kinds, sometimes } from './operation.js';

const appKeys = 'POST /envs/{env}/apps/{app}/keys';

function asAdmin(world: World, place: Place, route: string, body: object = {}): Promise<{ status: number }> {
  const other = otherApp(appOf(place.name));
  const params = { ...paramsOf(place), reader: other, dependent: other };
  return world.api.call(userOf(place.name, 'admin'), route, params, body);
}

function adminCall(
  weight: number,
  route: string,
  body: object = {},
  next: readonly string[] = [],
): Kinds[string] {
  return kind({ weight, next, run: (world, each) => asAdmin(world, each, route, body) });
}

/** A request that ended without a rejection may have been applied. */
function mayHaveApplied({ status }: { status: number }): boolean {
  return status < 400 || status >= 500;
}

async function revokeAccess(world: World, place: Place, route: string, body: object = {}): Promise<void> {
  const deployment = world.fleet.deployment(place.env, otherApp(appOf(place.name)));
  const { hasLostAccess } = deployment;
  // Instances can notice the revocation before the response arrives.
  deployment.hasLostAccess = true;
  if (!mayHaveApplied(await asAdmin(world, place, route, body))) deployment.hasLostAccess = hasLostAccess;
}

export const keyKinds: Kinds = {
  reveal: adminCall(1, `POST ${ns}/secrets/reveal`, { path: 'password' }),
  'purge-cleartext': adminCall(1, `POST ${ns}/secrets/purge`),
  'list-data-keys': adminCall(0.5, `GET ${ns}/keys`),
  'rotate-data-key': adminCall(2, `POST ${ns}/keys/rotate`, {}, ['release']),
  'retire-data-keys': kind({
    weight: 1.5,
    run: (world, each) =>
      asAdmin(world, each, `POST ${ns}/keys/retire`, { purgeReleases: each.serial % 2 === 0 }),
  }),
  'add-reader': adminCall(0.5, `PUT ${ns}/keys/readers/{reader}`, {}, ['remove-reader', 'wait']),
  'remove-reader': kind({
    weight: 0.3,
    run: (world, each) => revokeAccess(world, each, `DELETE ${ns}/keys/readers/{reader}`),
  }),
  'approve-link': adminCall(0.5, `PUT ${ns}/links/{dependent}`, { decision: 'approved' }),
  'reject-link': kind({
    weight: 0.3,
    run: (world, each) => revokeAccess(world, each, `PUT ${ns}/links/{dependent}`, { decision: 'rejected' }),
  }),
  'rotate-app-key': kind({
    weight: 1,
    next: ['retire-app-keys', 'deploy'],
    run: (world, each) => asAdmin(world, each, `${appKeys}/rotate`),
  }),
  'retire-app-keys': kind({
    weight: 1,
    options: (draw) => ({ force: sometimes(draw, 0.3, true) }),
    run: async (world, { force, ...each }) => {
      const { env } = each;
      const app = appOf(each.name);
      const { appKey: former } = world.fleet.deployment(env, app);
      if (!(await world.fleet.deployNewestKey(env, app))) return;
      if (!mayHaveApplied(await asAdmin(world, each, `${appKeys}/retire`, { force }))) return;
      const { appKey } = world.fleet.deployment(env, app);
      for (const instance of world.fleet.alive(env, app))
        instance.isCutOff ||= instance.options.appKey !== appKey;
      if (each.serial % 2 === 0) await asAdmin(world, each, `${appKeys}/add`, { value: former });
    },
  }),
  rewrap: kind({
    weight: 0.5,
    args: (draw) => ({ to: draw.pick(masterKeys).id }),
    run: (world, { to }) => world.api.call('root', 'POST /keyring/rewrap', {}, { to }),
  }),
  'replace-token': kind({
    weight: 0.7,
    next: ['deploy'],
    run: async (world, { env, name }) => {
      const app = appOf(name);
      const [old] = world.fleet.deployment(env, app).token.split(':');
      if (!(await world.fleet.deployNewToken(env, app))) return;
      for (const instance of world.fleet.alive(env, app)) instance.isCutOff = true;
      await world.api.call('root', 'DELETE /tokens/{name}', { name: old });
      world.disturb('a token is revoked');
    },
  }),
  'list-tokens': kind({ weight: 0.3, run: (world) => world.api.call('root', 'GET /tokens') }),
};
