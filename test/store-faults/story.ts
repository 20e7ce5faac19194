import { randomBytes } from 'node:crypto';
import { appendFile } from 'node:fs/promises';
import { type Example, example, type Input, none, ns, root } from '../isolation/example.js';
import { story as isolationStory } from '../isolation/examples.js';
import { type Team } from '../isolation/team.js';
import { password } from '../isolation/users.js';
import { common } from '../isolation/world.js';
import { type Step } from './faulty-world.js';

/** Routes that are no GET only because they have a body. The test checks that they make no write. */
export const routesWithoutWrites: readonly Example['route'][] = [
  'POST /envs/{env}/apps/{app}/namespaces/{namespace}/secrets/preview',
  'POST /rollouts/preview',
  'POST /session/cli/lookup',
  'POST /session/cli/result',
  'POST /session/sso',
];

export const createToken = example(
  'POST /tokens',
  (t) => ({ body: { app: t.app, env: t.env, rights: [] } }),
  root,
);

const inOpen = (t: Team): Input => ({ params: { namespace: `${t.name}-open` } });

/** No release uses the first key of this namespace. */
const dataKeyRetirement: readonly Step[] = [
  example(`POST ${ns}/keys/rotate`, inOpen),
  example(`POST ${ns}/keys/retire`, inOpen),
];

export const borrowed = (t: Team): Team['ref'] => ({ app: t.app, namespace: `${t.name}-borrowing` });
const library = { app: common.app, namespace: 'library' };

/** The last release extends a public namespace, and so grants the app's token access to it. */
export const releaseWithGrant: readonly Step[] = [
  example(
    'POST /apps/{app}/namespaces',
    () => ({ params: library, body: { name: library.namespace, isPublic: true } }),
    root,
  ),
  example(`PATCH ${ns}/draft`, () => ({ params: library, body: { set: { size: 1 } } }), root),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [library] } }), root),
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: borrowed(t).namespace } })),
  example(`PUT ${ns}/draft`, (t) => ({
    params: borrowed(t),
    body: { content: 'own: 1\n', extends: [`${library.app}/${library.namespace}`], seen: '0' },
  })),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [borrowed(t)] } })),
];

const masterKeyRotation: readonly Step[] = [
  {
    title: 'add a master key',
    run: (world) => appendFile(world.keyringFile, `${randomBytes(32).toString('base64')}\n`),
  },
  example('POST /keyring/rewrap', none, root),
];

/** Comes last, because it replaces the administrator. */
const securing: readonly Step[] = [
  {
    title: 'disable authentication and delete the administrator',
    prepare: async ({ users }) => {
      await users.disableAuthentication();
      await users.calls.deleteUser('root');
    },
  },
  example('POST /securing/administrator', () => ({ body: { password } })),
  example('POST /securing', () => ({ body: { mayShutOut: 100 } })),
];

/** The isolation test's story, then variants of the requests that write nothing there, or take a shorter path. */
export const story: readonly Step[] = [
  ...isolationStory,
  createToken,
  ...releaseWithGrant,
  ...dataKeyRetirement,
  example(
    'POST /users',
    () => ({ body: { name: 'visitor', password, roles: ['config:editor:dev/*/*'] } }),
    root,
  ),
  example('POST /webhooks', (t) => ({ body: { name: 'chat', kind: 'slack', url: t.webhookUrl } }), root),
  example('POST /webhooks/{name}/test', () => ({ params: { name: 'chat' } }), root),
  example('DELETE /webhooks/{name}', () => ({ params: { name: 'chat' } }), root),
  ...masterKeyRotation,
  ...securing,
];
