import { type ReleaseSummary, type RestoreOutcome } from '@conclave/center-api';
import { example, general, inEnv, type Input, mayFail, none, ns } from './example.js';
import { type Team } from './team.js';
import { common, protectedEnv } from './world.js';

const app = '/envs/{env}/apps/{app}';
const params = { env: protectedEnv };
const listReleases = example(`GET ${ns}/releases`, () => ({ params }));
const toFirstRelease =
  (fields: (t: Team) => object) =>
  (t: Team): Input => {
    const at = t.last<ReleaseSummary[]>(listReleases.route)?.at(-1)?.releasedAt ?? 1;
    return { body: { ...params, app: t.app, at, ...fields(t) } };
  };

/** They need two releases in the protected environment. */
export const restores = [
  listReleases,
  example(
    'POST /restores',
    toFirstRelease(() => ({ dryRun: true })),
  ),
  example(
    'POST /restores',
    toFirstRelease((t) => ({ emergency: `${t.name} is down` })),
  ),
  example('GET /envs/{env}/approvals', () => ({ params })),
  example(
    'POST /envs/{env}/emergencies/{id}/review',
    (t) => ({
      params: { ...params, id: t.last<RestoreOutcome>('POST /restores')?.emergency ?? '0'.repeat(32) },
    }),
    { isReview: true },
  ),
];

export const incidentReads = [
  example(`GET ${app}/timeline`),
  example(`GET ${app}/timeline`, () => ({ params })),
  example('GET /envs/{env}/timeline'),
  example('GET /envs/{env}/timeline', () => ({ params, query: { only: 'releases', limit: 3 } })),
  example('GET /status'),
  example('GET /status', inEnv),
  example('GET /inherited-changes', inEnv, general),
  example(`GET ${ns}/past`, () => ({ query: { release: '1' } })),
  example(`GET ${ns}/past`, () => ({ params: common, query: { release: '1' } }), { ...general, ...mayFail }),
  example(`GET ${app}/overrides`, none, general),
  example(`GET ${app}/explain/instance`, (t) => ({ query: { instance: `${t.instance}0` } })),
  example(`GET ${app}/explain/key`, () => ({ query: { path: 'owner' } })),
  example('GET /instances', ({ env }) => ({ query: { env, missing: 'true' } })),
  // Both teams have instances, so a limit or an offset that precedes the scope changes these responses.
  // Root's order and counts differ for the first three, because an instance reports a namespace that only root can view.
  example('GET /instances/page', ({ env }) => ({ query: { env, limit: 1 } }), general),
  example(
    'GET /instances/page',
    ({ env }) => ({ query: { env, limit: 1, offset: 1, search: '-' } }),
    general,
  ),
  example(
    'GET /instances/page',
    ({ env, app, instance }) => ({
      query: { env, app, show: 'pending', selected: `${app}/${instance}` },
    }),
    general,
  ),
  example('GET /instances/page', ({ env, app, namespace }) => ({
    query: { env, namespaces: `${app}/${namespace}`, sort: 'started' },
  })),
  example('GET /instances/readers', ({ env, app, namespace }) => ({
    query: { env, namespaces: `${app}/${namespace}` },
  })),
  example('GET /rejected-logins', inEnv),
];
