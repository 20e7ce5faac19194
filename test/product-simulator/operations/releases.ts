import { type ReleaseOutcome, type Rollout } from '@conclave/center-api';
import { type Draw } from '../../simulator/world/fate.js';
import { ns, paramsOf, type Request } from '../world/api.js';
import { appOf, nameOf, otherApp, type Place, refOf, type Role, userOf } from '../world/cast.js';
import { type World } from '../world/world.js';
import { type DrawContext, kind, type Kinds, sometimes, type Target } from './operation.js';

const approval = '/envs/{env}/approvals/{id}';
const rollout = '/envs/{env}/rollouts/{id}';

interface Overrides {
  readonly override?: boolean | undefined;
  readonly acknowledge?: boolean | undefined;
  readonly allowMissingKeys?: boolean | undefined;
}

interface Publishing extends Overrides {
  /** A second namespace. */
  readonly also?: string | undefined;
  /** Leaves an approval request open, where by default it is approved and applied at once. */
  readonly pending?: boolean | undefined;
  /** Reads the new release in the history. */
  readonly history?: boolean | undefined;
}

function overrides(draw: Draw): Overrides {
  return {
    override: sometimes(draw, 0.12, true),
    acknowledge: sometimes(draw, 0.25, true),
    allowMissingKeys: sometimes(draw, 0.15, true),
  };
}

function publishing(draw: Draw, { sibling }: DrawContext): Publishing {
  return { ...overrides(draw), also: sibling, pending: sometimes(draw, 0.08, true) };
}

export function overrideFields({ name, override, acknowledge, allowMissingKeys }: Place & Overrides): object {
  const preflight = { override: override && 'accepted', acknowledge: acknowledge && [otherApp(appOf(name))] };
  return {
    ...(override || acknowledge ? { preflight } : {}),
    ...(allowMissingKeys ? { allowMissingKeys: 'accepted' } : {}),
  };
}

export function proposal(route: string, each: Place & Publishing, fields: object = {}): Request {
  const documents = [each.name, each.also].flatMap((name) => (name === undefined ? [] : [refOf(name)]));
  const body = { env: each.env, documents, ...overrideFields(each), ...fields };
  return { user: userOf(each.name, 'releaser'), route, body };
}

/** The approver reads the review first, as in the console. */
export async function decide(
  world: World,
  user: string,
  params: { env: string; id: string },
  verb: string,
): Promise<void> {
  await world.api.call(user, `GET ${approval}`, params);
  await world.api.call(user, `POST ${approval}/${verb}`, params);
}

/** Sends changes concurrently, has them approved where necessary, and reads what they did. */
export async function submit(
  world: World,
  each: Place & Publishing,
  requests: readonly Request[],
): Promise<void> {
  const { env, name, pending } = each;
  const first = await world.api.all<ReleaseOutcome & Rollout>(requests);
  const approved: Request[] = [];
  for (const [at, { failure }] of first.entries()) {
    if (failure?.approval === undefined) continue;
    world.approvals.push({ env, id: failure.approval, request: requests[at] });
    if (pending) continue;
    await decide(world, userOf(name, 'approver'), { env, id: failure.approval }, 'approve');
    approved.push(requests[at]);
  }
  const second = await world.api.all<ReleaseOutcome & Rollout>(approved);
  for (const { route, result } of [...first, ...second]) {
    if (result !== undefined) await inspect(world, each, route, result);
  }
}

async function inspect(
  world: World,
  place: Place & Publishing,
  route: string,
  result: ReleaseOutcome & Rollout,
): Promise<void> {
  const user = userOf(place.name, 'approver');
  if (route === 'POST /rollouts')
    await world.api.call(user, `GET ${rollout}`, { env: place.env, id: result.id });
  if (result.revision === undefined || !place.history) return;
  const [{ app, namespace, release }] = result.documents;
  await world.api.call(user, `GET ${ns}/releases/{release}`, { env: place.env, app, namespace, release });
}

function latestRequest(world: World, { env, name }: Place): World['approvals'][number] | undefined {
  return world.approvals.findLast((each) => each.env === env && each.request.user.startsWith(appOf(name)));
}

function decision(weight: number, verb: string, usual: Role, next: readonly string[] = []): Kinds[string] {
  return kind({
    weight,
    next,
    options: (draw) => ({ by: sometimes(draw, 0.2, draw.pick<Role>(['editor', 'releaser', 'admin'])) }),
    run: async (world, { by = usual, ...each }) => {
      const { id } = latestRequest(world, each) ?? {};
      if (id !== undefined) await decide(world, userOf(each.name, by), { env: each.env, id }, verb);
    },
  });
}

function control(weight: number, verb: string, next: readonly string[] = []): Kinds[string] {
  return kind({
    weight,
    next,
    run: async (world, { env, name, serial }) => {
      const body =
        verb === 'promote' && serial % 3 === 0 ? overrideFields({ env, name, override: true }) : {};
      const own = world.model.rollouts(env).filter(({ documents }) => documents[0].app === appOf(name));
      const { id } = own.find(({ documents }) => documents.map(nameOf).includes(name)) ?? own.at(0) ?? {};
      if (id !== undefined)
        await world.api.call(userOf(name, 'approver'), `POST ${rollout}/${verb}`, { env, id }, body);
    },
  });
}

function rollbackRequest(world: World, each: Target & Overrides & { back?: number | undefined }): Request {
  const to = each.back === undefined ? undefined : world.model.releases(each).at(-1 - each.back)?.release;
  const isOlder = to !== undefined && each.back! > 1;
  const secrets = isOlder ? ([undefined, 'keep', 'restore'] as const)[each.serial % 3] : undefined;
  const body = {
    ...paramsOf(each),
    to,
    secrets,
    ...overrideFields({ ...each, allowMissingKeys: undefined }),
  };
  return { user: userOf(each.name, 'releaser'), route: 'POST /rollbacks', body };
}

export const releaseKinds: Kinds = {
  release: kind({
    weight: 3,
    options: (draw, context) => ({
      ...publishing(draw, context),
      /** Releases the two namespaces with two concurrent requests. */
      separately: context.sibling === undefined ? undefined : sometimes(draw, 0.4, true),
      preview: sometimes(draw, 0.15, true),
      history: sometimes(draw, 0.25, true),
      without: sometimes(draw, 0.08, draw.pick(['note', 'size', 'password'])),
      includeAborted: sometimes(draw, 0.04, true),
    }),
    run: async (world, { separately, preview, without, includeAborted, ...each }) => {
      const partial =
        without === undefined ? {} : { documents: [{ ...refOf(each.name), without: [without] }] };
      const parts =
        separately && each.also
          ? [each.name, each.also].map((name) => ({ ...each, name, also: undefined }))
          : [each];
      const requests = parts.map((part, at) =>
        proposal('POST /releases', part, { includeAborted, ...(at === 0 ? partial : {}) }),
      );
      const connecting = world.hasResources && { preflight: { connect: true } };
      const body = { ...connecting, ...requests[0].body, dryRun: true };
      if (preview) await world.api.all([{ ...requests[0], body }]);
      await submit(world, each, requests);
    },
  }),
  request: kind({
    weight: 0.5,
    next: ['approve', 'approve', 'approve', 'reject', 'withdraw'],
    run: (world, each) => {
      const user = userOf(each.name, each.serial % 2 === 0 ? 'editor' : 'releaser');
      return submit(world, { ...each, pending: true }, [{ ...proposal('POST /releases', each), user }]);
    },
  }),
  rollback: kind({
    weight: 5,
    next: ['rollback', 'wait', 'start', 'set-note'],
    options: (draw) => ({ ...overrides(draw), back: sometimes(draw, 0.35, draw.between(1, 3)) }),
    run: (world, each) => submit(world, each, [rollbackRequest(world, each)]),
  }),
  rollout: kind({
    weight: 1,
    next: ['wait', 'wait', 'wait', 'deploy'],
    args: (draw) => ({
      steps: draw.pick([['1'], ['1', '100%'], ['1', '50%', '100%'], ['50%'], ['100%']]),
      bake: draw.pick([15, 30, 30]),
    }),
    options: (draw, context) => ({
      ...publishing(draw, context),
      manual: sometimes(draw, 0.25, true),
      preview: sometimes(draw, 0.1, true),
    }),
    run: async (world, { steps, bake, manual, preview, ...each }) => {
      const plan = { steps, bakeMs: bake * 1_000, deadlineMs: 45_000, manual };
      const { env, name } = each;
      if (preview) await world.api.all([proposal('POST /rollouts/preview', { env, name }, { plan })]);
      await submit(world, each, [proposal('POST /rollouts', each, { plan })]);
    },
  }),
  pause: control(1, 'pause', ['resume', 'wait']),
  resume: control(1, 'resume'),
  promote: control(3, 'promote'),
  abort: control(2, 'abort'),
  approve: decision(3, 'approve', 'approver', ['apply', 'deploy', 'deploy', 'revoke-approver']),
  reject: decision(1, 'reject', 'approver', ['apply', 'withdraw']),
  withdraw: decision(1, 'withdraw', 'releaser'),
  apply: kind({
    weight: 2,
    options: (draw) => ({ override: sometimes(draw, 0.5, true) }),
    run: async (world, each) => {
      const { request } = latestRequest(world, each) ?? {};
      if (request === undefined) return;
      await submit(world, { ...each, pending: true }, [
        {
          ...request,
          user: userOf(each.name, 'releaser'),
          body: { ...request.body, ...overrideFields(each) },
        },
      ]);
    },
  }),
  trial: kind({
    weight: 2,
    next: ['cancel-trial', 'wait', 'release'],
    run: async (world, each) => {
      const app = appOf(each.name);
      const instance = world.fleet.alive(each.env, app).at(0)?.options.id;
      if (instance !== undefined)
        await submit(world, each, [proposal('POST /trials', each, { app, instance })]);
    },
  }),
  'cancel-trial': kind({
    weight: 2,
    run: async (world, { env, name }) => {
      const trial = world.model.trials(env).find(({ app }) => app === appOf(name))?.id;
      if (trial !== undefined)
        await world.api.call(userOf(name, 'releaser'), 'DELETE /envs/{env}/trials/{trial}', { env, trial });
    },
  }),
};
