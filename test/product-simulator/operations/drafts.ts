import { type NamespaceState } from '@conclave/center-api';
import { type Draw } from '../../simulator/world/fate.js';
import { ns, paramsOf } from '../world/api.js';
import { appOf, common, marked, modePathOf, otherApp, type Place, userOf } from '../world/cast.js';
import { type World } from '../world/world.js';
import { kind, type Kinds, sometimes, type Target } from './operation.js';

const publish = [...Array<string>(8).fill('release'), 'rollout', 'rollout', 'rollout', 'trial', 'request'];
const secretPaths = ['password', 'password', 'token', 'replicas.0.password', 'replicas.1.password'];

interface Edit {
  readonly path: string;
  readonly value: unknown;
}

/** The editor chooses cleartext for new passwords, unless `body` has another choice. */
export function patch(world: World, place: Place, body: object): Promise<unknown> {
  const edit = { cleartextPaths: secretPaths, ...body };
  return world.api.call(userOf(place.name, 'editor'), `PATCH ${ns}/draft`, paramsOf(place), edit);
}

/** A path into a missing list would create objects instead. */
async function ensureList(world: World, target: Target, path: string): Promise<void> {
  const document = world.model.draft(target) ?? world.model.published.document(target.env, target.name);
  if (path.startsWith('replicas.') && document?.values.has('replicas') !== true)
    await patch(world, target, { set: { replicas: replicas(target).value } });
}

function edit(weight: number, args: (draw: Draw, target: Target) => Edit, next = publish): Kinds[string] {
  return kind({
    weight,
    next,
    args,
    run: async (world, each) => {
      await ensureList(world, each, each.path);
      await patch(world, each, { set: { [each.path]: each.value } });
    },
  });
}

async function read(world: World, place: Place): Promise<NamespaceState | undefined> {
  return (await world.api.call<NamespaceState>(userOf(place.name, 'editor'), `GET ${ns}`, paramsOf(place)))
    .result;
}

export async function setSecret(
  world: World,
  place: Target,
  secret: { path: string; value?: string },
): Promise<unknown> {
  await ensureList(world, place, secret.path);
  return world.api.call(userOf(place.name, 'editor'), `POST ${ns}/secrets`, paramsOf(place), {
    secrets: [secret],
  });
}

export async function setBases(world: World, place: Place, bases: readonly string[]): Promise<void> {
  const state = await read(world, place);
  const { content = '' } = state?.draft ?? state?.current ?? {};
  const body = { content, extends: bases, seen: state?.draft?.revision ?? '0' };
  await world.api.call(userOf(place.name, 'editor'), `PUT ${ns}/draft`, paramsOf(place), body);
}

function harmful(draw: Draw, { name, serial }: Target): Edit {
  const harm = `${draw.pick(['unhealthy', 'crash', 'stop', 'freeze'])}-after-${draw.pick([0, 4, 12, 24])}s`;
  return { path: modePathOf(name), value: marked(harm, name, serial) };
}

function replicas({ name, serial }: Target): Edit {
  const value = ['a', 'b'].map((host) => ({ host, password: marked(`plain-${host}`, name, serial) }));
  return { path: 'replicas', value };
}

export const draftKinds: Kinds = {
  'set-note': edit(8, (draw, { name, serial }) => ({
    path: draw.pick(['note', 'region', 'pool.name', 'replicas.0.host']),
    value: marked('note', name, serial),
  })),
  'set-size': edit(6, (draw) => ({
    path: 'size',
    value: draw.chance(0.6) ? draw.between(51, 70) : draw.between(1, 30),
  })),
  'set-invalid': edit(3, (_, { name, serial }) => ({ path: 'size', value: marked('word', name, serial) })),
  'set-harmful': edit(5, harmful, ['rollout']),
  'set-list': edit(2, (_, target) => replicas(target), ['encrypt', 'set-secret', 'release']),
  'set-password': kind({
    weight: 2,
    next: [...publish, 'encrypt'],
    options: (draw) => ({ cleartext: sometimes(draw, 0.2, true) }),
    run: (world, { cleartext, ...each }) =>
      patch(world, each, { set: { password: marked('plain', each.name, each.serial) }, cleartext }),
  }),
  remove: kind({
    weight: 3,
    next: publish,
    args: (draw, { name }) => ({
      path: draw.pick(['size', 'note', 'password', 'token', 'replicas', modePathOf(name)]),
    }),
    run: (world, each) => patch(world, each, { remove: [each.path] }),
  }),
  'set-secret': kind({
    weight: 5,
    next: publish,
    args: (draw) => ({ path: draw.pick(secretPaths) }),
    run: (world, { path, ...each }) => {
      const value = marked('secret', each.name, each.serial);
      // Paste and the import of a `.env` file encrypt within an ordinary edit.
      if (path === 'token') return patch(world, each, { set: { [path]: value }, encrypt: [path] });
      return setSecret(world, each, { path, value });
    },
  }),
  encrypt: kind({
    weight: 2,
    next: publish,
    args: (draw) => ({ path: draw.pick(secretPaths) }),
    run: (world, each) => setSecret(world, each, { path: each.path }),
  }),
  extend: kind({
    weight: 2,
    next: publish,
    args: (draw, { name }) => {
      const [own, foreign] = [appOf(name), otherApp(appOf(name))].map((app) => `${app}/db`);
      return { bases: draw.pick([[], [common], [common], [own], [common, own], [foreign]]) };
    },
    run: (world, each) => setBases(world, each, each.bases),
  }),
  discard: kind({
    weight: 3,
    run: async (world, each) => {
      const seen = (await read(world, each))?.draft?.revision;
      if (seen === undefined) return;
      await world.api.call(userOf(each.name, 'editor'), `DELETE ${ns}/draft`, paramsOf(each), { seen });
    },
  }),
};

/** Only scripts use it, because the center rejects it. */
export const rejectedKinds: Kinds = {
  'set-token-without-choice': kind({
    weight: 0,
    run: (world, each) => patch(world, each, { set: { apiToken: marked('secret', each.name, each.serial) } }),
  }),
};
