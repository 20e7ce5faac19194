import { type DraftDocument, type NamespaceState, type Queue, type Trial } from '@conclave/center-api';
import {
  holdLocks,
  publishMessages,
  recordJobs,
  reportForeignNamespace,
  startInstance,
  writePrivateLink,
} from './activities.js';
import {
  type Activity,
  type Example,
  example,
  general,
  inEnv,
  type Input,
  mayFail,
  none,
  ns,
  root,
} from './example.js';
import {
  approvals,
  rollouts,
  safeReleaseAdministration,
  safeReleaseReads,
  secrets,
} from './safe-release-examples.js';
import { incidentReads } from './incident-examples.js';
import { cliLogins, delegation, signInAdministration } from './sign-in-examples.js';
import { type Team } from './team.js';
import { password } from './users.js';
import { common } from './world.js';

const inApp = ({ env, app }: Team): Input => ({ query: { env, app } });
const commonName = `${common.app}/${common.namespace}`;

const edit = example(`PATCH ${ns}/draft`, (t) => ({ body: { set: { owner: `${t.name}-edited` } } }));
const release = example('POST /releases', (t) => ({
  body: { env: t.env, documents: [t.ref], comment: `${t.name} ships` },
}));

const setup = [
  example('POST /apps', (t) => ({ body: { name: t.app, description: `about ${t.name}` } })),
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: t.namespace } })),
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: t.base } })),
  example('POST /apps/{app}/namespaces', (t) => ({
    body: { name: `${t.name}-open`, isPublic: t.name === 'alpha' },
  })),
  example(`PUT ${ns}/draft`, (t) => ({
    params: { namespace: t.base },
    body: { content: `inherited: ${t.name}-value\n`, seen: '0' },
  })),
  example('POST /releases', (t) => ({
    body: { env: t.env, documents: [{ app: t.app, namespace: t.base }] },
  })),
  // A value that looks like another app's row still belongs to this team.
  example(`PUT ${ns}/draft`, (t) => ({
    body: {
      content: `owner: ${t.name}-value\ntargets: [{ app: elsewhere, note: ${t.name}-value }]\n`,
      extends: [commonName, `${t.app}/${t.base}`],
      seen: '0',
    },
  })),
  release,
  startInstance('0'),
  startInstance('1'),
  reportForeignNamespace,
  writePrivateLink,
];

const trialOf = (t: Team): string => t.last<Trial>('POST /trials')?.id ?? '0'.repeat(16);
const trial = example('POST /trials', (t) => ({
  body: { env: t.env, app: t.app, instance: `${t.instance}0`, documents: [t.ref] },
}));

const config = [
  edit,
  example(`DELETE ${ns}/draft`, (t) => ({
    body: { seen: t.last<DraftDocument>(edit.route)?.revision ?? '1' },
  })),
  edit,
  release,
  example('POST /rollbacks', (t) => ({ body: { env: t.env, ...t.ref } })),
  edit,
  trial,
  example('DELETE /envs/{env}/trials/{trial}', (t) => ({ params: { trial: trialOf(t) } })),
  trial,
  example(`PUT ${ns}/links/{dependent}`, (t) => ({
    params: { namespace: t.base, dependent: `${t.name}-old` },
    body: { decision: 'approved' },
  })),
];

const copy = (t: Team): Input => ({ params: { app: `${t.name}-copy` } });
const spare = (t: Team): Input => ({ params: { namespace: `${t.name}-spare` } });

const lifecycle = [
  example('PATCH /apps/{app}', (t) => ({ body: { description: `still ${t.name}` } })),
  example('PATCH /apps/{app}/namespaces/{namespace}', (t) => ({
    body: { description: `${t.name} settings` },
  })),
  example('POST /apps/{app}/clone', (t) => ({ body: { name: `${t.name}-copy` } })),
  example('DELETE /apps/{app}', copy),
  example('POST /apps/{app}/restore', copy),
  example('POST /apps/{app}/namespaces/{namespace}/clone', (t) => ({ body: { name: `${t.name}-spare` } })),
  example('DELETE /apps/{app}/namespaces/{namespace}', spare),
  example('POST /apps/{app}/namespaces/{namespace}/purge', spare),
  example('POST /apps/{app}/namespaces/{namespace}/clone', (t) => ({ body: { name: `${t.name}-spare` } })),
  example('DELETE /apps/{app}/namespaces/{namespace}', spare),
  example('POST /apps/{app}/namespaces/{namespace}/restore', spare),
  example('DELETE /apps/{app}/namespaces/{namespace}', spare),
];

const lock = (t: Team): string => `${t.scope}locks/${t.name}-job`;
const election = (t: Team): string => `${t.scope}elections/${t.name}-leader`;
const holder = (t: Team, route: string): object => ({
  token: t.last<Queue>(route)?.claims[0]?.token ?? '1',
  reason: `${t.name} is stuck`,
});

const coordination = [
  startInstance('2'),
  example('GET /locks/queue', (t) => ({ query: { id: lock(t) } })),
  example('POST /locks/force-release', (t) => ({ body: { id: lock(t), ...holder(t, 'GET /locks/queue') } })),
  example('GET /elections/queue', (t) => ({ query: { id: election(t) } })),
  example('POST /elections/step-down', (t) => ({
    body: { id: election(t), ...holder(t, 'GET /elections/queue') },
  })),
];

const scheduledJobs = [
  publishMessages,
  recordJobs,
  example('POST /scheduled-jobs/runs', (t) => ({ body: { id: `${t.scope}schedules/${t.name}-report` } })),
  example('GET /scheduled-jobs/runs', (t) => ({ query: { id: `${t.scope}schedules/${t.name}-report` } })),
  example('DELETE /scheduled-jobs', (t) => ({ body: { id: `${t.scope}schedules/${t.name}-retired` } })),
];

const seen = (t: Team): string => t.last<NamespaceState>(`GET ${ns}`)?.draft?.revision ?? '0';
const open = (t: Team): Record<string, string> => ({ app: t.app, namespace: `${t.name}-open` });

/** Requests that fail with a list of names, or that name the objects of both teams. */
const mistakes = [
  example(`GET ${ns}`, () => ({ params: { namespace: 'missing' } }), mayFail),
  example('POST /releases', (t) => ({ body: { env: 'missing', documents: [t.ref] } }), mayFail),
  example(
    'POST /releases',
    (t) => ({ body: { env: t.env, documents: [{ ...t.ref, namespace: 'missing' }] } }),
    mayFail,
  ),
  example('POST /releases', (t, o) => ({ body: { env: t.env, documents: [t.ref, o.ref] } }), mayFail),
  example(
    'POST /trials',
    (t, o) => ({ body: { env: t.env, app: t.app, instance: `${t.instance}1`, documents: [o.ref] } }),
    mayFail,
  ),
  example(
    'POST /trials',
    (t, o) => ({ body: { env: t.env, app: t.app, instance: `${o.instance}1`, documents: [t.ref] } }),
    mayFail,
  ),
  example('POST /rollbacks', (t) => ({ body: { env: t.env, ...t.ref, to: '99' } }), mayFail),
  example(`GET ${ns}/releases/{release}`, () => ({ params: { release: '99' } }), mayFail),
  // The spare namespace is deleted by now.
  example(`GET ${ns}`, spare, mayFail),
  example(`GET ${ns}/effective`, spare, mayFail),
  example(`GET ${ns}/releases`, spare, mayFail),
  example(`PATCH ${ns}/draft`, (t) => ({ ...spare(t), body: { set: { a: 1 } } }), mayFail),
  example('POST /apps/{app}/clone', (_, o) => ({ body: { name: o.app } }), mayFail),
  example('DELETE /apps/{app}', none, mayFail),
  example('DELETE /apps/{app}/namespaces/{namespace}', (t) => ({ params: { namespace: t.base } }), mayFail),
  example(
    'POST /apps/{app}/namespaces/{namespace}/clone',
    (_, o) => ({ body: { name: 'gift', app: o.app } }),
    mayFail,
  ),
  example(
    `PUT ${ns}/links/{dependent}`,
    (t, o) => ({ params: { namespace: t.base, dependent: o.app }, body: { decision: 'rejected' } }),
    mayFail,
  ),
  example(`GET ${ns}`, (t) => ({ params: open(t) })),
  example(
    `PUT ${ns}/draft`,
    (t, o) => ({
      params: open(t),
      body: { content: 'a: 1\n', extends: [`${o.app}/${o.name}-spare`], seen: seen(t) },
    }),
    mayFail,
  ),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [open(t)], dryRun: true } }), mayFail),
  example(`GET ${ns}`, (t) => ({ params: open(t) })),
  example(
    `PUT ${ns}/draft`,
    (t, o) => ({
      params: open(t),
      body: { content: 'a: 1\n', extends: [`${o.app}/${o.base}`], seen: seen(t) },
    }),
    mayFail,
  ),
  example(`GET ${ns}/effective`, (t) => ({ params: open(t), query: { of: 'draft' } }), mayFail),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [open(t)] } }), mayFail),
];

const reads = [
  example('GET /info', none, general),
  example('GET /envs', none, general),
  example('GET /apps'),
  example('GET /deleted'),
  example('GET /apps/{app}/remaining-keys'),
  example('GET /namespaces', inEnv),
  example('GET /namespaces', inApp),
  example(`GET ${ns}`),
  example(`GET ${ns}/effective`),
  example('GET /envs/{env}/apps/{app}/config', ({ namespace }) => ({ query: { namespace } })),
  example(`GET ${ns}/releases`),
  example(`GET ${ns}/releases/{release}`, () => ({ params: { release: '1' } })),
  example(`GET ${ns}/progress`),
  example(`GET ${ns}`, () => ({ params: common }), general),
  example(`GET ${ns}/progress`, () => ({ params: common }), { ...general, ...mayFail }),
  example('GET /private-links', inEnv),
  example('GET /instances', inEnv),
  example('GET /instances', inApp),
  example('GET /progress', inEnv),
  example('GET /progress', inApp),
  example('GET /trials', inEnv),
  // Small limits show whether a query is scoped before it is limited.
  example('GET /activity', (t) => ({ query: { env: t.env, limit: 3 } })),
  example('GET /audit', () => ({ query: { limit: 3 } })),
  example('GET /audit', (t) => ({ query: { app: t.app } })),
  example('GET /audit', () => ({ query: { changed: 'owner' } })),
  example('GET /search', () => ({ query: { text: 'value', limit: 2 } })),
  example('GET /search', (t) => ({ query: { text: t.name } })),
  example('GET /locks', (t) => ({ query: { env: t.env, limit: 1 } })),
  example('GET /locks', inApp),
  example('GET /locks/long-held', inEnv),
  example('GET /elections', inEnv),
  example('GET /services', inEnv),
  example('GET /scheduled-jobs', (t) => ({ query: { env: t.env, limit: 1 } })),
  example('GET /scheduled-jobs', (t) => ({ query: { env: t.env, problems: 'true' } })),
  example('GET /key-prefixes', none, root),
  example('GET /cluster', none, { ...general, isMeasured: true }),
  example('GET /cluster/metrics', none, { ...general, isMeasured: true }),
];

const anonymous = { access: 'anonymous', isAboutLogin: true, isGeneral: true } as const;

const sessions = [
  example('POST /requests/{id}/outcome', () => ({ params: { id: 'an-unknown-request-id' } }), {
    ...general,
    access: 'login',
  }),
  example('GET /session', none, anonymous),
  example('POST /session', (t) => ({ body: { name: `${t.name}2`, password } }), anonymous),
  example('DELETE /session', none, anonymous),
  example('PUT /session/password', () => ({ body: { oldPassword: password, password } }), {
    access: 'login',
    isAboutLogin: true,
  }),
  example('POST /securing/administrator', () => ({ body: { password } }), { ...anonymous, ...mayFail }),
];

const stage = { params: { env: 'stage' } };
/** Purging an app deletes its roles, and all worlds share the teams' roles. So no team has one for this app. */
const hidden = { ...root, isHidden: true } as const;
const unused = (t: Team): Input => ({ params: { app: `${t.name}-unused` } });
const guest = { params: { name: 'guest' } };
const allKeys = { key: '', isPrefix: true, access: 'readwrite' };

const administration = [
  example('POST /envs', () => ({ body: { name: 'test' } }), root),
  example('PATCH /envs/{env}', () => ({ body: { description: 'for customers' } }), root),
  example('POST /envs/{env}/clone', () => ({ params: { env: 'dev' }, body: { name: 'stage' } }), root),
  example('DELETE /envs/{env}', () => stage, root),
  example('POST /envs/{env}/restore', () => stage, root),
  example('DELETE /envs/{env}', () => ({ params: { env: 'test' } }), root),
  example('POST /envs/{env}/purge', () => ({ params: { env: 'test' } }), root),
  example('POST /apps', (t) => ({ body: { name: `${t.name}-unused` } }), hidden),
  example('DELETE /apps/{app}', unused, hidden),
  example('POST /apps/{app}/purge', unused, hidden),
  example('GET /securing', none, root),
  example('POST /securing', none, root),
  example('POST /tokens', (t) => ({ body: { app: t.app, env: 'dev', rights: [allKeys] } }), root),
  example('POST /key-prefixes', () => ({ body: { prefix: '/legacy/' } }), root),
  example('DELETE /key-prefixes', () => ({ body: { prefix: '/legacy/' } }), root),
  example('POST /users', () => ({ body: { name: 'guest', password } }), root),
  example('POST /users/{name}/roles', () => ({ ...guest, body: { role: 'config:viewer:*/*/*' } }), root),
  example('DELETE /users/{name}/roles', () => ({ ...guest, body: { role: 'config:viewer:*/*/*' } }), root),
  example('PUT /users/{name}/password', () => ({ ...guest, body: { password } }), root),
  example('DELETE /users/{name}', () => guest, root),
];

/** What each team does, in an order in which every request succeeds. See README.md to add a route. */
export const story: readonly (Example | Activity)[] = [
  ...setup,
  ...rollouts,
  ...config,
  ...lifecycle,
  ...secrets,
  ...approvals,
  ...coordination,
  ...scheduledJobs,
  ...mistakes,
  holdLocks,
  ...reads,
  ...safeReleaseReads,
  ...incidentReads,
  ...sessions,
  ...cliLogins,
  ...delegation,
  ...signInAdministration,
  ...administration,
  ...safeReleaseAdministration,
];

export const examples = story.filter((step) => 'route' in step);
