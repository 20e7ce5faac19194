import { type Approvals, type RestoreOutcome, type RestoreOverride } from '@conclave/center-api';
import { appRoute, ns, paramsOf } from '../world/api.js';
import { appOf, type Role, userOf } from '../world/cast.js';
import { type World } from '../world/world.js';
import { kind, type Kinds, sometimes } from './operation.js';
import { overrideFields, submit } from './releases.js';

/** The time of a release in an environment, counted back from the latest one. */
function timeOf({ model }: World, env: string, back: number): number {
  const releases = model.history.filter((each) => each.env === env);
  return (releases.at(-1 - back) ?? releases[0]).at;
}

export const incidentKinds: Kinds = {
  restore: kind({
    weight: 6,
    args: (draw) => ({ back: draw.pick([1, 1, 2, 3, 6]) }),
    options: (draw) => ({
      emergency: sometimes(draw, 0.5, 'an outage'),
      withSecrets: sometimes(draw, 0.3, true),
      override: sometimes(draw, 0.12, true),
      pending: sometimes(draw, 0.1, true),
    }),
    run: async (world, { back, emergency, withSecrets, ...each }) => {
      const [user, route] = [userOf(each.name, 'releaser'), 'POST /restores'];
      const target = {
        env: each.env,
        app: appOf(each.name),
        at: timeOf(world, each.env, back),
        ...overrideFields(each),
      };
      const { result } = await world.api.call<RestoreOutcome>(user, route, {}, { ...target, dryRun: true });
      const changed = result?.notRestored.filter(({ reason }) => reason === 'secret');
      const secrets = withSecrets && changed?.map(({ namespace, path }) => ({ namespace, path }));
      await submit(world, each, [{ user, route, body: { ...target, secrets, emergency } }]);
    },
  }),
  'remove-overrides': kind({
    weight: 1,
    run: async (world, { env, name }) => {
      const [user, app] = [userOf(name, 'editor'), appOf(name)];
      const { result = [] } = await world.api.call<RestoreOverride[]>(user, `GET ${appRoute}/overrides`, {
        env,
        app,
      });
      for (const { namespace, path } of result)
        await world.api.call(user, `PATCH ${ns}/draft`, { env, app, namespace }, { remove: [path] });
    },
  }),
  'set-emergency-path': kind({
    weight: 0.5,
    args: (draw) => ({ allowsEmergency: draw.chance(0.6) }),
    run: (world, { env, allowsEmergency }) =>
      world.api.call('root', 'PUT /envs/{env}/protection', { env }, { isProtected: true, allowsEmergency }),
  }),
  'review-emergency': kind({
    weight: 2,
    args: (draw) => ({ by: draw.pick<Role>(['approver', 'approver', 'releaser', 'editor']) }),
    run: async (world, { env, name, by }) => {
      const user = userOf(name, by);
      const { result } = await world.api.call<Approvals>(user, 'GET /envs/{env}/approvals', { env });
      const id = result?.emergencies?.[0].id ?? '0'.repeat(32);
      await world.api.call(user, 'POST /envs/{env}/emergencies/{id}/review', { env, id });
    },
  }),
  investigate: kind({
    weight: 3,
    args: (draw) => ({
      role: draw.pick<Role>(['viewer', 'releaser']),
      back: draw.between(0, 5),
      path: draw.pick(['note', 'password', 'region']),
    }),
    run: async (world, { role, back, path, ...each }) => {
      const { env, name } = each;
      const [user, app] = [userOf(name, role), appOf(name)];
      const instance = world.fleet.alive(env, app).at(0)?.options.id ?? 'none';
      await world.api.all([
        { user, route: `GET ${appRoute}/timeline`, params: { env, app } },
        {
          user,
          route: `GET ${ns}/past`,
          params: { ...paramsOf(each), at: String(timeOf(world, env, back)) },
        },
        { user, route: `GET ${appRoute}/explain/key`, params: { env, app, path } },
        { user, route: `GET ${appRoute}/explain/instance`, params: { env, app, instance } },
        { user, route: 'GET /inherited-changes', params: { env } },
        { user, route: 'GET /rejected-logins', params: { env } },
      ]);
    },
  }),
};
