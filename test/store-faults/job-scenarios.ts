import {
  type JobName,
  type NamespaceState,
  type ReleasePolicy,
  type Rollout,
  type VerdictResponse,
  type VerdictState,
} from '@conclave/center-api';
import { declaredRowKey, encodeDeclared, encodeInstance, instanceKey } from '@conclave/config-model';
import { Purger } from '../../apps/center/src/editing/lifecycle/purger.js';
import { RevisionTimes } from '../../apps/center/src/fleet/coordination/revision-times.js';
import { LiveRows } from '../../apps/center/src/platform/store/live-rows.js';
import { centerActor } from '../../apps/center/src/platform/audit-log/audit-entry.js';
import { RolloutEndings } from '../../apps/center/src/release/rollout/rollout-endings.js';
import { RolloutRows } from '../../apps/center/src/release/rollout/rollout-rows.js';
import {
  declareKeys,
  publishMessages,
  recordJobs,
  startInstance,
  startWebhookReceiver,
  writePrivateLink,
} from '../isolation/activities.js';
import { type Activity, example, ns, requestOf, root } from '../isolation/example.js';
import { reportOutcome } from '../isolation/verdict-examples.js';
import { asRequest, type FaultyWorld, type Preparation, type Step } from './faulty-world.js';
import { borrowed, createToken, releaseWithGrant } from './story.js';

export interface JobScenario {
  readonly title: string;
  /** These steps run without a fault. */
  readonly before: readonly Step[];
  /** These steps make the work due. The fault does not affect their requests. */
  readonly trigger: readonly Step[];
  /** The simulated time that the work needs. */
  readonly seconds: number;
  /** For a job that does not write: the calls to deny. */
  readonly denied?: readonly ('reads' | 'watches')[];
  /** Another job for which the trigger makes work due. It stays idle, so that every fault hits the job under test. */
  readonly idleJob?: JobName;
  readonly hasIndex?: true;
  /** Lets the center see the auth revision. In other runs, it would report the users that the test restores. */
  readonly hasAuthStatus?: true;
  /** Describes the part of the result that is not in the store. */
  readonly observe?: (stage: FaultyWorld) => Promise<readonly string[]> | readonly string[];
}

const dayMs = 86_400_000;

const edit = (value: number) => example(`PATCH ${ns}/draft`, () => ({ body: { set: { value } } }));
const release = example('POST /releases', (t) => ({ body: { env: t.env, documents: [t.ref] } }));
const createApp = example('POST /apps', (t) => ({ body: { name: t.app } }));
const released = [
  createApp,
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: t.namespace } })),
  edit(1),
  release,
];
/** Otherwise the journal's write of a new build would get the faults that are meant for another job. */
const awaitJournal = wait(2);
const withInstance = [...released, startInstance('0'), awaitJournal, edit(2)];

const startRollout = example('POST /rollouts', (t) => ({
  body: { env: t.env, documents: [t.ref], plan: { steps: ['1', '100%'], bakeMs: 1_000 } },
}));
const startTrial = example('POST /trials', (t) => ({
  body: { env: t.env, app: t.app, instance: `${t.instance}0`, documents: [t.ref] },
}));

/** The route would also restore the draft. As a request, this step gets no fault. */
const abortRollout: Preparation = {
  title: 'make the first step of an abort',
  prepare: ({ world: { center }, team }) =>
    asRequest(async () => {
      const { env, id } = team.last<Rollout>(startRollout.route)!;
      const stored = await center.app.get(RolloutRows).get({ env, id });
      await center.app.get(RolloutEndings).abort(stored!, { code: 'user' }, centerActor);
    }),
};

function wait(seconds: number): Preparation {
  return { title: `wait ${seconds} s`, prepare: (stage) => stage.advance(seconds * 1_000) };
}

const skipMonth: Preparation = {
  title: 'skip 31 days',
  prepare: ({ memory }) => memory.clock.jumpWall(31 * dayMs),
};

const startNewBuild: Activity = {
  title: 'start an instance of a new build',
  run: async ({ store, fake }, { env, app, instance }) => {
    const declared = encodeDeclared({ reportedAt: fake.clock.wall(), namespaces: new Map() });
    await store.kv.put(declaredRowKey(env, app, 'new-build'), declared);
    const report = {
      sdk: '0.6.0',
      labels: {},
      address: undefined,
      namespaces: new Map(),
      build: 'new-build',
    };
    await store.kv.put(instanceKey({ env, app, instance }), encodeInstance(report));
  },
};

const crashInstance: Activity = {
  title: 'end an instance without an announced stop',
  run: async ({ store }, { env, app, instance }) => {
    const key = instanceKey({ env, app, instance });
    const report = { sdk: '0.6.0', labels: {}, address: undefined, namespaces: new Map() };
    await store.kv.put(key, encodeInstance(report));
    await store.kv.delete(key);
  },
};

function reportHandler(state: 'working' | 'failed' | 'in-progress'): Activity {
  return {
    title: `report a ${state} handler`,
    run: (world, own) => reportOutcome(world, own, own.ref, state),
  };
}

const withPolicy = (policy: ReleasePolicy): readonly Step[] => [
  ...released,
  reportHandler('working'),
  edit(2),
  example('POST /releases', (t) => ({
    body: { env: t.env, documents: [t.ref], policy },
  })),
  awaitJournal,
];

/** Empty unless the verdict is the expected one, so that a control with another result fails. */
function verdictOf(state: VerdictState, isRolledBack: boolean): NonNullable<JobScenario['observe']> {
  return async ({ world, team }) => {
    const request = requestOf(example(`GET ${ns}/verdict`), team, team);
    const { verdict } = (await world.send(await world.login('root'), request)).body as VerdictResponse;
    return verdict?.state === state && (verdict.rollback !== undefined) === isRolledBack ? [state] : [];
  };
}

const removeLink = [
  example(`GET ${ns}`, (t) => ({ params: borrowed(t) })),
  example(`PUT ${ns}/draft`, (t) => ({
    params: borrowed(t),
    body: {
      content: 'own: 1\n',
      extends: [],
      seen: t.last<NamespaceState>(`GET ${ns}`)?.draft?.revision ?? '0',
    },
  })),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [borrowed(t)] } })),
];

const writing = {
  rollouts: [
    // A probe that cannot be written is no failure: the step then waits for the canary's lease.
    { title: 'promote a healthy rollout', before: withInstance, trigger: [startRollout], seconds: 35 },
  ],
  'draft-restore': [
    {
      title: 'return the content of an aborted rollout',
      before: [...released, edit(2), startRollout],
      trigger: [abortRollout],
      seconds: 1,
    },
  ],
  trials: [
    {
      title: 'end a trial after a release',
      before: [...withInstance, startTrial],
      trigger: [release],
      idleJob: 'verdicts',
      seconds: 1,
    },
    {
      title: 'end a trial after its time',
      before: [...withInstance, startTrial, wait(595)],
      trigger: [],
      seconds: 6,
    },
  ],
  webhooks: [
    {
      title: 'deliver a release',
      before: [...released, edit(2), startWebhookReceiver],
      trigger: [
        example('POST /webhooks', (t) => ({ body: { name: 'hook', url: t.webhookUrl } }), root),
        release,
      ],
      idleJob: 'verdicts',
      seconds: 2,
      observe: ({ world }) => world.webhookMessages.map(({ payload }) => `delivered ${payload.type}`),
    },
    {
      title: 'deliver a release with encrypted credentials',
      before: [...released, edit(2), startWebhookReceiver],
      trigger: [
        example(
          'POST /webhooks',
          (t) => ({ body: { name: 'hook', url: t.webhookUrl, authorization: 'Bearer a' } }),
          root,
        ),
        release,
      ],
      idleJob: 'verdicts',
      seconds: 2,
      observe: ({ world }) =>
        world.webhookMessages.map(({ headers }) => `delivered with ${headers.authorization}`),
    },
  ],
  purge: [
    {
      title: 'purge an app with its token',
      before: [...released, createToken, example('DELETE /apps/{app}')],
      trigger: [
        skipMonth,
        { title: 'start a pass', prepare: ({ world }) => void world.center.app.get(Purger).run() },
      ],
      seconds: 1,
    },
  ],
  'token-grants': [
    {
      title: 'revoke an unused grant',
      before: [createApp, createToken, ...releaseWithGrant, ...removeLink],
      trigger: [],
      seconds: 90,
    },
  ],
  'access-changes': [
    {
      title: 'audit a role that no center has added',
      before: [wait(6)],
      trigger: [{ title: 'add a role in the store', prepare: ({ users }) => users.calls.addRole('unknown') }],
      seconds: 10,
      hasAuthStatus: true,
    },
  ],
  'build-retention': [
    {
      title: 'delete an old build',
      before: [...released, declareKeys, startNewBuild, awaitJournal, skipMonth],
      trigger: [startNewBuild],
      seconds: 1,
    },
  ],
  'message-retention': [
    { title: 'delete an expired message', before: [createApp], trigger: [publishMessages], seconds: 31 },
  ],
  'fleet-journal': [
    { title: 'record a missing instance', before: [createApp], trigger: [crashInstance], seconds: 2 },
  ],
  'release-failures': [
    { title: 'audit a failed release', before: released, trigger: [reportHandler('failed')], seconds: 0.5 },
  ],
  verdicts: [
    {
      title: 'conclude that a release works',
      before: withPolicy({}),
      trigger: [reportHandler('working')],
      // The default bake lasts a minute.
      seconds: 61,
      observe: verdictOf('working', false),
    },
    // With a failed handler, the job `release-failures` would get the faults that are meant for this one.
    {
      title: 'roll back a release after its deadline',
      before: withPolicy({ rollBack: true, timeoutMs: 4_000 }),
      trigger: [reportHandler('in-progress')],
      seconds: 3,
      observe: verdictOf('timed-out', true),
    },
  ],
  'scheduled-jobs': [
    { title: 'audit a failed job', before: [createApp], trigger: [recordJobs], seconds: 16 },
  ],
} satisfies Partial<Record<JobName, readonly JobScenario[]>>;

const foreignRelease = { before: [], trigger: [writePrivateLink], seconds: 6 };

/** The type makes a new job need a scenario. */
export const jobScenarios: Readonly<Record<JobName, readonly JobScenario[]>> = {
  ...writing,
  'search-index': [
    {
      ...foreignRelease,
      title: 'index a release',
      denied: ['reads', 'watches'],
      hasIndex: true,
      observe: async ({ world, team }) => {
        const request = { method: 'GET', url: `/api/v1/search?text=${team.name}`, body: {} } as const;
        const { body } = await world.send(await world.login('root'), request);
        return JSON.stringify(body).match(/"old"/g) ?? [];
      },
    },
  ],
  'revision-samples': [
    {
      ...foreignRelease,
      title: 'sample the revision',
      denied: ['reads'],
      observe: ({ world, memory }) =>
        world.center.app.get(RevisionTimes).samples.at(-1)?.revision === memory.store.revision
          ? ['sampled']
          : [],
    },
  ],
  watches: [
    {
      ...foreignRelease,
      title: 'follow a release',
      denied: ['reads', 'watches'],
      observe: async ({ world, team }) => {
        const { entries } = await world.center.app.get(LiveRows).view('config');
        return [...entries.keys()].filter((key) => key.includes(team.name));
      },
    },
  ],
};
