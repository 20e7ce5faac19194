import { type Approvals, type Rollout } from '@conclave/center-api';
import { declareKeys, startWebhookReceiver } from './activities.js';
import { example, general, inEnv, type Input, mayFail, none, ns, root } from './example.js';
import { restores } from './incident-examples.js';
import { type Team } from './team.js';
import { common, protectedEnv } from './world.js';

const plan = { steps: ['1', '100%'], manual: true };
const rollout = '/envs/{env}/rollouts/{id}';
const ofRollout = (t: Team): Input => ({
  params: { id: t.last<Rollout>('POST /rollouts')?.id ?? '0'.repeat(13) },
});
const rolloutOf = (t: Team, ...documents: readonly object[]): Input => ({
  body: { env: t.env, documents, plan },
});
const staged = (t: Team): Team['ref'] => ({ app: t.app, namespace: `${t.name}-staged` });
const startRollout = example('POST /rollouts', (t) => rolloutOf(t, t.ref));

/** The last rollout stays paused, so that the lists have an active one. */
export const rollouts = [
  example(`PATCH ${ns}/draft`, (t) => ({ body: { set: { staged: t.name } } })),
  example('POST /releases', (t) => ({
    body: { env: t.env, documents: [t.ref], dryRun: true, preflight: { block: true } },
  })),
  example('POST /rollouts/preview', (t) => rolloutOf(t, t.ref)),
  example('POST /rollouts/preview', (t, o) => rolloutOf(t, t.ref, o.ref), mayFail),
  startRollout,
  example('POST /rollouts', (t, o) => rolloutOf(t, t.ref, o.ref), mayFail),
  example(`POST ${rollout}/pause`, ofRollout),
  example(`POST ${rollout}/resume`, ofRollout),
  example(`POST ${rollout}/abort`, ofRollout),
  startRollout,
  example(`POST ${rollout}/promote`, ofRollout),
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: staged(t).namespace } })),
  example(`PATCH ${ns}/draft`, (t) => ({ params: staged(t), body: { set: { [t.name]: 1 } } })),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [staged(t)] } })),
  example(`PATCH ${ns}/draft`, (t) => ({ params: staged(t), body: { set: { [t.name]: 2 } } })),
  example('POST /rollouts', (t) => rolloutOf(t, staged(t))),
  example(`POST ${rollout}/pause`, ofRollout),
];

const appKeys = '/envs/{env}/apps/{app}/keys';
const vault = (t: Team): Team['ref'] => ({ app: t.app, namespace: `${t.name}-vault` });
const inVault =
  (body: object = {}) =>
  (t: Team): Input => ({ params: vault(t), body });
const releaseVault = example('POST /releases', (t) => ({ body: { env: t.env, documents: [vault(t)] } }));
const copyReader = (t: Team): Input => ({
  params: { namespace: `${t.name}-open`, reader: `${t.name}-copy` },
});
const foreignReader = (t: Team, o: Team): Input => ({ params: { ...vault(t), reader: o.app } });

export const secrets = [
  declareKeys,
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: vault(t).namespace } })),
  example(`POST ${ns}/secrets/preview`, inVault({ content: 'password: new\n' })),
  example(`POST ${ns}/secrets/preview`, (t, o) => ({
    params: vault(t),
    body: { content: 'password: new\n', extends: [`${o.app}/${vault(o).namespace}`] },
  })),
  example(`PATCH ${ns}/draft`, (t) => ({
    params: vault(t),
    body: { set: { password: `${t.name}-pass` }, cleartextPaths: ['password'] },
  })),
  releaseVault,
  example(`POST ${ns}/secrets`, inVault({ secrets: [{ path: 'password' }] })),
  releaseVault,
  example(`POST ${ns}/secrets/reveal`, inVault({ path: 'password' })),
  example(`POST ${ns}/secrets/purge`, inVault()),
  example(`POST ${ns}/keys/rotate`, inVault()),
  example(`POST ${ns}/keys/retire`, inVault(), mayFail),
  releaseVault,
  example(`POST ${ns}/keys/retire`, inVault({ purgeReleases: true })),
  example(`PUT ${ns}/keys/readers/{reader}`, (t) => ({
    params: { namespace: t.base, reader: `${t.name}-old` },
  })),
  example(`PUT ${ns}/keys/readers/{reader}`, copyReader),
  example(`DELETE ${ns}/keys/readers/{reader}`, copyReader),
  example(`PUT ${ns}/keys/readers/{reader}`, foreignReader, mayFail),
  example(`DELETE ${ns}/keys/readers/{reader}`, foreignReader, mayFail),
  example(`POST ${appKeys}/reveal`),
  example(`POST ${appKeys}/add`, () => ({ body: { value: `ak-${'0'.repeat(16)}:${'A'.repeat(43)}` } })),
  example(`POST ${appKeys}/rotate`),
  example(`POST ${appKeys}/retire`),
];

const approval = '/envs/{env}/approvals/{id}';
const listApprovals = example('GET /envs/{env}/approvals', () => ({ params: { env: protectedEnv } }));
const ofRequest = (t: Team): Input => ({
  params: {
    env: protectedEnv,
    id: t.last<Approvals>(listApprovals.route)?.requests[0]?.id ?? '0'.repeat(32),
  },
  body: { comment: `${t.name} decides` },
});
const protectedRelease = (t: Team): Input => ({ body: { env: protectedEnv, documents: [t.ref] } });
/** The release is denied, and leaves a request. */
const requestApproval = (value: number) => [
  example(`PATCH ${ns}/draft`, (t) => ({
    params: { env: protectedEnv },
    body: { set: { [t.name]: value } },
  })),
  example('POST /releases', protectedRelease, mayFail),
  listApprovals,
];
const reviewer = { isReview: true } as const;

export const approvals = [
  ...requestApproval(1),
  example(`POST ${approval}/approve`, ofRequest, reviewer),
  example('POST /releases', protectedRelease),
  ...requestApproval(2),
  example(`POST ${approval}/reject`, ofRequest, reviewer),
  example(`POST ${approval}/withdraw`, ofRequest),
  ...requestApproval(3),
  example(`POST ${approval}/approve`, ofRequest, reviewer),
  example('POST /releases', protectedRelease),
  ...restores,
  ...requestApproval(4),
];

export const safeReleaseReads = [
  example('GET /rollouts', inEnv),
  example(`GET ${rollout}`, ofRollout),
  listApprovals,
  example(`GET ${approval}`, ofRequest),
  example(`GET ${ns}`, inVault()),
  example(`GET ${ns}/keys`, (t) => ({ params: { namespace: t.base } })),
  example(`GET ${appKeys}`, none, general),
  example(`GET ${ns}/declared`),
  example(`GET ${ns}/declared`, () => ({ params: common }), { ...general, ...mayFail }),
  example(`GET ${ns}/keys`, () => ({ params: common }), { ...general, ...mayFail }),
];

const hook = { params: { name: 'deployments' } };

export const safeReleaseAdministration = [
  example('GET /keyring', none, root),
  example('POST /keyring/rewrap', none, root),
  example(
    'PUT /envs/{env}/protection',
    () => ({ params: { env: 'dev' }, body: { isProtected: true } }),
    root,
  ),
  startWebhookReceiver,
  example('POST /webhooks', (t) => ({ body: { ...hook.params, url: t.webhookUrl, apps: [t.app] } }), root),
  example('POST /webhooks/{name}/test', () => hook, root),
  example('GET /webhooks', none, root),
  example('DELETE /webhooks/{name}', () => hook, root),
];
