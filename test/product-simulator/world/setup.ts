import { ns, paramsOf } from './api.js';
import {
  appOf,
  apps,
  common,
  envs,
  grantOf,
  marked,
  namespaces,
  password,
  refOf,
  roles,
  userOf,
} from './cast.js';
import { type World } from './world.js';

/** Creates the users, a first release of each namespace, and the apps' credentials. Then it protects `prod`. */
export async function setUp(world: World): Promise<void> {
  const call = async (
    route: string,
    params: Record<string, string>,
    body: object,
    user = 'root',
  ): Promise<void> => {
    const { result, text } = await world.api.call(user, route, params, body);
    if (result === undefined) throw new Error(`the setup failed at ${route}: ${text}`);
  };
  await call('POST /securing/administrator', {}, { password }, '');
  await call('POST /securing', {}, { mayShutOut: 10 }, '');
  for (const name of envs) await call('POST /envs', {}, { name });
  for (const app of apps) {
    await call('POST /apps', {}, { name: app });
    for (const role of roles)
      await call('POST /users', {}, { name: userOf(app, role), password, roles: [grantOf(app, role)] });
  }
  for (const name of namespaces) {
    const { app, namespace } = refOf(name);
    const format = namespace === 'db' ? 'yaml' : 'json';
    await call(
      'POST /apps/{app}/namespaces',
      { app },
      { name: namespace, format, isPublic: name === common },
    );
  }
  for (const env of envs) {
    for (const name of namespaces) await call(`PUT ${ns}/draft`, paramsOf({ env, name }), firstDraft(name));
    await call('POST /releases', {}, { env, documents: [refOf(common)] });
    const documents = namespaces.filter((name) => name !== common).map(refOf);
    await call('POST /releases', {}, { env, documents });
    for (const app of apps) {
      await world.fleet.deployNewToken(env, app);
      await world.fleet.deployNewestKey(env, app);
    }
  }
  await call('PATCH /envs/{env}', { env: 'prod' }, { enforcePreflight: true });
  await call('PUT /envs/{env}/protection', { env: 'prod' }, { isProtected: true, allowsEmergency: true });
}

function firstDraft(name: string): object {
  const note = marked('note', name, 0);
  if (name.endsWith('/db')) return { content: `size: 10\nnote: ${note}\n`, seen: '0' };
  const content = JSON.stringify(name === common ? { size: 10, region: note } : { note });
  return { content, extends: name === `${appOf(name)}/main` ? [common] : [], seen: '0' };
}
