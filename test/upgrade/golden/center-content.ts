import { type CenterClient } from '@conclave/center-api';
import { centerOf, fillCenter, password } from '../../e2e/cluster/upgrade-center.js';
import { type MemberProcess } from '../../members/member-process.js';
import { releases, type Version } from '../../members/released-program.js';

/** What a release reported about its own data. */
export interface CenterRecord {
  readonly token: string;
  readonly appKey?: string;
  readonly views: object;
}

const env = 'prod';
const billing = { env, app: 'shop', namespace: 'billing' } as const;
export const versions = Object.keys(releases) as Version[];

export function isAtLeast(version: Version, first: Version): boolean {
  return versions.indexOf(version) >= versions.indexOf(first);
}

/** Stores only rows that never expire and name no other server. */
export async function recordCenter(member: MemberProcess, version: Version): Promise<CenterRecord> {
  const anonymous = centerOf(member);
  await fillCenter(anonymous);
  await anonymous.createAdministrator({ password });
  const { token } = await anonymous.createAppToken({ app: 'shop', env, rights: [] });
  await anonymous.enableAuthentication({ mayShutOut: 10 });
  const root = centerOf(member, 'root');
  let appKey: string | undefined;
  if (isAtLeast(version, '0.1.0-third')) {
    await root.secrets.set(billing, [{ path: 'db.password', value: 'golden' }]);
    appKey = (await root.secrets.revealAppKey(billing)).value;
    await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
    await root.createEnv({ name: 'protected' });
    await root.approvals.setProtected('protected', true);
  }
  if (isAtLeast(version, '0.4.0')) await root.changeEnvPolicy('protected', { rollbackOnFailure: true });
  await root.release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
  await root.editDraft(billing, { set: { 'retry.max': 5 } });
  return { token, appKey, views: await readCenter(root, version) };
}

/** The catalogue, documents, drafts, release history and access rules that this version has. */
export async function readCenter(center: CenterClient, version: Version): Promise<object> {
  const namespaces = await center.namespaces(env);
  const names = namespaces.map(({ app, namespace }) => ({ env, app, namespace }));
  return {
    envs: await center.envs(),
    apps: await center.apps(),
    namespaces,
    states: await Promise.all(names.map((name) => center.namespace(name))),
    releases: await Promise.all(names.map((name) => center.releases(name))),
    tokens: (await center.appTokens()).map(({ name, app, env }) => ({ name, app, env })),
    ...(isAtLeast(version, '0.1.0-third') && {
      users: await center.users.list(),
      approvals: await center.approvals.list('protected'),
    }),
    ...(isAtLeast(version, '0.4.0') && { policy: await center.envPolicy('protected') }),
  };
}
