import { currentKey, decodeCurrent, encodeInstance, instanceKey } from '@conclave/config-model';
import { type Activity, example, general, mayFail, none, ns, root } from './example.js';
import { type Team } from './team.js';
import { common, type World } from './world.js';

type Ref = Team['ref'];

const checked = (t: Team): Ref => ({ app: t.app, namespace: `${t.name}-checked` });

/** Reports an instance of the team whose handler has ended with the current release of a namespace. */
export async function reportOutcome(
  { store }: World,
  t: Team,
  ref: Ref,
  state: 'working' | 'failed' | 'in-progress',
): Promise<void> {
  const { env, app, instance } = t;
  const { release, sha256 } = decodeCurrent((await store.kv.get(currentKey({ env, ...ref })))!.text);
  const outcome = {
    state,
    ...(state === 'failed' && { reason: `${t.name} cannot connect` }),
    ...(state === 'in-progress' && { cause: 'handler' as const }),
  };
  const namespaces = new Map([
    [`${ref.app}/${ref.namespace}`, { state: 'applied', release, sha256, outcome } as const],
  ]);
  const report = { sdk: '0.6.0', labels: {}, address: undefined, namespaces };
  await store.kv.put(instanceKey({ env, app, instance }), encodeInstance(report));
}

const report: Activity = {
  title: 'report that a release works',
  run: (world, own) => reportOutcome(world, own, checked(own), 'working'),
};
/** Time passes with each step. An activity must not move the clock, because beta's run in only one world. */
const idle: Activity = { title: 'wait for the verdict', run: () => Promise.resolve() };

const release = (value: number, policy?: object) => [
  example(`PATCH ${ns}/draft`, (t) => ({ params: checked(t), body: { set: { [t.name]: value } } })),
  example('POST /releases', (t) => ({ body: { env: t.env, documents: [checked(t)], policy } })),
  report,
];

export const verdicts = [
  example('POST /apps/{app}/namespaces', (t) => ({ body: { name: checked(t).namespace } })),
  ...release(1),
  // A bake ends at a tick of the driver, and the ticks begin with the first open verdict of any team.
  ...release(2, { percentage: 100, bakeMs: 0 }),
  idle,
  idle,
];

export const verdictReads = [
  example(`GET ${ns}/verdict`, (t) => ({ params: checked(t), query: { release: 2 } })),
  example(`GET ${ns}/verdict`, () => ({ query: { release: 99 } }), mayFail),
  example(`GET ${ns}/verdict`, () => ({ params: common }), { ...general, ...mayFail }),
  example('GET /envs/{env}/policy', none, general),
];

export const changePolicy = example(
  'PATCH /envs/{env}/policy',
  () => ({ params: { env: 'dev' }, body: { rollbackOnFailure: true } }),
  root,
);
