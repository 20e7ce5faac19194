import { join } from 'node:path';
import { type CenterClient } from '@conclave/center-api';
import { centerOf, fillCenter, password } from '../../e2e/cluster/upgrade-center.js';
import { type MemberProcess } from '../../members/member-process.js';
import { latestRelease, latestVersion, loadReleasedSdk } from '../../members/released-program.js';
import { until } from '../../production/until.js';
import { isAtLeast, type Version } from './archive.js';
import { type Credentials, recordCaches } from './cache-content.js';
import { recordDrafts } from './draft-content.js';
import { recordApproval, recordPolicies } from './environment-content.js';
import { type FleetRecord, recordFleet } from './fleet-content.js';
import { type ClaimRecord, recordClaim } from './handover-content.js';

/** What a release reported about its own data. */
export interface CenterRecord {
  readonly token: string;
  readonly appKey?: string;
  readonly views: object;
  /** From 0.5.0 on, as are the next two fields. */
  readonly recordedAt?: number;
  /** The credentials of the app that wrote the caches. */
  readonly cacheCredentials?: Credentials;
  readonly fleet?: FleetRecord;
  /** From 0.6.0 on, as is the following field: the ID of an approved request. */
  readonly approval?: string;
  readonly claim?: ClaimRecord;
}

const env = 'prod';
const billing = { env, app: 'shop', namespace: 'billing' } as const;
const limits = { env, app: 'shop', namespace: 'limits' } as const;

/** Stores only rows that name no other server, and writes the SDK's files into the folder. */
export async function recordCenter(member: MemberProcess, folder: string): Promise<Required<CenterRecord>> {
  const anonymous = centerOf(member);
  await fillCenter(anonymous);
  await recordVerdicts(member);
  await anonymous.createAdministrator({ password });
  const { token } = await anonymous.createAppToken({ app: 'shop', env, rights: [] });
  await anonymous.enableAuthentication({ mayShutOut: 10 });
  const [root, bob] = [centerOf(member, 'root'), centerOf(member, 'bob')];
  await root.secrets.set(billing, [{ path: 'db.password', value: 'golden' }]);
  const appKey = (await root.secrets.revealAppKey(billing)).value;
  await root.users.create({ name: 'bob', password, roles: ['config:releaser:prod/shop/*'] });
  await root.createEnv({ name: 'protected' });
  await root.approvals.setProtected('protected', true);
  await root.changeEnvPolicy('protected', { rollbackOnFailure: true });
  await root.release({ env, documents: [{ app: 'shop', namespace: 'billing' }] });
  await root.editDraft(billing, { set: { 'retry.max': 5 } });

  await recordPolicies(root);
  const approval = await recordApproval(root, bob);
  await recordDrafts(root, bob);
  const claim = await recordClaim(member, join(folder, 'handover.claim'));
  const cacheCredentials = await recordCaches(member, root, join(folder, 'caches'));
  const fleet = await recordFleet(member, root);
  const views = await readCenter(root, latestVersion);
  return { token, appKey, views, recordedAt: Date.now(), cacheCredentials, fleet, approval, claim };
}

/** Leaves an untested release, a working one, and one that was rolled back. */
async function recordVerdicts(member: MemberProcess): Promise<void> {
  const center = centerOf(member);
  const release = async (max: number): Promise<void> => {
    await center.editDraft(limits, { set: { max } });
    const documents = [{ app: limits.app, namespace: limits.namespace }];
    await center.release({ env, documents, policy: { rollBack: true, bakeMs: 3_000 } });
    await until('the verdict', async () => (await center.verdict(limits))?.state !== 'pending');
  };
  await center.createNamespace(limits.app, { name: limits.namespace });
  await release(1);

  const sdk = loadReleasedSdk(latestRelease);
  const config = { app: limits.app, env, instanceId: 'golden', cache: false, environment: {} } as const;
  const client = sdk.createClient({ endpoints: [member.address], config });
  try {
    const ref = await client.config.ref(
      sdk.configClass<{ max: number }>({
        name: 'Limits',
        namespace: limits.namespace,
        validate: ({ max }) => ({ value: { max: Number(max) } }),
      }),
    );
    client.config.onChange(ref, ({ current }) => {
      if (current.max < 0) throw new RangeError('negative limit');
    });
    await until('the instance', async () => (await center.progress(limits)).applied === 1);
    await release(2);
    await release(-1);
  } finally {
    await client.close();
  }
}

/** The catalogue, documents, drafts, release history, verdicts and access rules that this version has. */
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
    ...(isAtLeast(version, '0.4.0') && {
      policy: await center.envPolicy('protected'),
      verdicts: await Promise.all(['1', '2', '3'].map((release) => center.verdict(limits, release))),
    }),
  };
}
