import { type LiveEvent } from '@conclave/center-api';
import { type SchemaObject } from '@nestjs/swagger';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { LiveService } from '../../apps/center/src/fleet/live/live.service.js';
import { person } from '../../apps/center/src/testing/test-center.js';
import { Contract } from './contract.js';
import { type Example, example, ns, requestOf } from './example.js';
import { examples, story } from './examples.js';
import {
  privateRejections,
  privateValue,
  privateViolations,
  rejectOwnValue,
  SharedBase,
} from './rejections.js';
import { UserTable } from './saved-users.js';
import { leaksIn, type Stage, type Step, stepMs, stepsOf } from './scenario.js';
import { Team, teamNames } from './team.js';
import { password, startUsers, type Users } from './users.js';
import { reportOutcome } from './verdict-examples.js';
import { common, type Headers, type Response, World } from './world.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';
const seeds =
  process.env['ISOLATION_SEED']?.split(',').map(Number) ?? (isFull ? [1, 2, 3, 4, 5, 6, 7, 8] : [1]);

let users: Users;
let stage: Stage;

beforeAll(async () => {
  users = await startUsers();
  const world = await World.open(users.member);
  const served = await world.send({}, { method: 'GET', url: '/api/docs/openapi.json', body: {} });
  stage = { member: users.member, contract: new Contract(served.body as Contract['document']) };
  await world.close();
});
afterAll(() => users.close());

async function openWorld(): Promise<World> {
  const table = new UserTable(users.member);
  const saved = await table.read();
  const world = await World.open(users.member);
  onTestFinished(() => world.close().then(() => table.restore(saved)));
  return world;
}

describe('the route table', () => {
  it('has an example for every route', () => {
    const routes = [...new Set(examples.map(({ route }) => route))].sort();
    expect(routes, 'add an example; see test/isolation/README.md').toEqual(
      [...stage.contract.operations.keys()].sort(),
    );
  });

  it('describes the authentication of every route', () => {
    for (const { route, access } of examples) {
      const security = access === 'anonymous' ? [] : [{ cookie: [] }, { basic: [] }, { bearer: [] }];
      expect(stage.contract.operations.get(route)?.security, route).toEqual(security);
    }
  });

  it('rejects responses that differ from their schemas', () => {
    const check = (status: number, body: unknown): string =>
      stage.contract.violationsOf('GET /apps', { status, body }).join();
    expect(check(200, [{ name: 'a', isDeclared: true }])).toBe('');
    expect(check(200, [{ name: 'a' }])).toMatch(/isDeclared/);
    expect(check(200, [{ name: 'a', isDeclared: true, internal: 1 }])).toMatch(/internal/);
    expect(check(201, [])).toMatch(/not described/);
    expect(check(403, { code: 'other', message: '' })).toMatch(/code/);
  });
});

describe('one team', () => {
  const mentions = ({ body }: Response): number => JSON.stringify(body ?? '').split('alpha').length - 1;

  async function check(world: World, sample: Example, alpha: Team): Promise<void> {
    const { route, access } = sample;
    const request = requestOf(sample, alpha, new Team('beta'));
    const label = (who: string, body: unknown = ''): string => `${route} ${who}: ${JSON.stringify(body)}`;
    const send = async (login: Headers): Promise<Response> => {
      const response = await world.send(login, request);
      expect.soft(stage.contract.violationsOf(route, response), label('schema')).toEqual([]);
      return response;
    };
    const expectDenied = async (user: string | undefined, status: number): Promise<void> => {
      const response = await send(user === undefined ? {} : await world.login(user));
      expect.soft(response.status, label(user ?? 'without a login', response.body)).toBe(status);
    };
    if (access !== 'anonymous') await expectDenied(undefined, 401);
    if (access === undefined || access === 'root') await expectDenied('roleless', 403);
    if (access === 'root') for (const admin of ['alpha', 'person:alpha']) await expectDenied(admin, 403);
    if (sample.isDelegated && request.method !== 'GET') await expectDenied('person:beta', 403);

    const user = access === 'root' ? 'root' : 'alpha';
    const response = await send(await world.loginFor(user, sample));
    if (response.status < 300) alpha.remember(route, response.body);
    expect.soft(response.status, label(user, response.body)).toBeLessThan(sample.mayFail ? 500 : 300);
    if (request.method !== 'GET' || user === 'root' || sample.isGeneral || sample.mayFail) return;
    const complete = await send(await world.login('root'));
    expect.soft(mentions(complete), label('has no data of the team', complete.body)).toBeGreaterThan(0);
    expect.soft(ownPart(response), label('differs from what root receives')).toEqual(ownPart(complete));
  }

  it('receives all of its data and every kind of event, and callers without a role receive nothing', async () => {
    const world = await openWorld();
    const alpha = new Team('alpha');
    const listen = async (user: string) => world.listen(await world.login(user), alpha.env);
    await expect(world.listen({}, alpha.env)).rejects.toThrow('401');
    await expect(listen('roleless')).rejects.toThrow('401');
    const [ownEvents, allEvents] = [await listen('alpha'), await listen('root')];
    const events: LiveEvent[] = [];
    for (const action of story) {
      await world.fake.advance(stepMs);
      await ('run' in action ? action.run(world, alpha, new Team('beta')) : check(world, action, alpha));
      const own = await ownEvents();
      const all = await allEvents();
      expect
        .soft(own, 'run' in action ? action.title : action.route)
        .toEqual('isHidden' in action ? [] : all);
      events.push(...own);
    }
    expect(events.flatMap((event) => stage.contract.violationsOfType('LiveEvent', event))).toEqual([]);
    const { properties } = stage.contract.document.components?.schemas?.['LiveEvent'] as SchemaObject;
    expect([...new Set(events.map(({ kind }) => kind))].sort()).toEqual(
      (properties?.['kind'] as SchemaObject).enum,
    );
    expect(world.defects).toEqual([]);
  });

  it('can use Basic authentication instead of a session', async () => {
    const world = await openWorld();
    const statusWith = async (secret: string): Promise<number> => {
      const authorization = `Basic ${btoa(`alpha:${secret}`)}`;
      return (await world.send({ authorization }, { method: 'GET', url: '/api/v1/apps', body: {} })).status;
    };
    expect([await statusWith(password), await statusWith('wrong')]).toEqual([200, 401]);
  });
});

/** Removes the list items about other teams' apps and releases, of which root sees more, and an instance's state, which sums them up. */
function ownPart({ body }: Response): unknown {
  const isForeign = (item: Record<string, unknown> | null): boolean =>
    item?.['isInherited'] === true ||
    [common.app, new Team('beta').app].includes(String(item?.['app'] ?? item?.['name']));
  return JSON.parse(JSON.stringify(body), (key, value: unknown) => {
    // It is about the caller.
    if (key === 'cannotApprove') return undefined;
    if (Array.isArray(value)) return (value as Record<string, unknown>[]).filter((item) => !isForeign(item));
    const isInstance = typeof value === 'object' && value !== null && 'sdk' in value;
    return isInstance ? { ...value, state: undefined } : value;
  });
}

describe('the reason for a rejection', () => {
  const instances = 'GET /instances';

  it.each(Object.entries(privateRejections))('is hidden when %s', async (_, { ownBases, cause }) => {
    const shared = await SharedBase.open(await openWorld(), ownBases);
    await cause(shared);
    expect(await shared.routesShowing('root', `conflicts with ${privateValue}`)).toContain(instances);
    expect(await shared.routesShowing('alpha', '"state":"rejected"')).toContain(instances);
    expect(await shared.routesShowing('alpha', privateValue)).toEqual([]);
  });

  it.each(Object.entries(privateViolations))(
    'is hidden in preflight when %s',
    async (_, { ownBases, cause }) => {
      const shared = await SharedBase.open(await openWorld(), ownBases);
      await cause(shared);
      expect(await shared.preflightShownTo('root')).toContain(`conflicts with ${privateValue}`);
      const shown = await shared.preflightShownTo('alpha');
      expect(shown).toContain('"state":"rejected"');
      expect(shown).not.toContain(privateValue);
    },
  );

  it('is shown if it can quote only your namespaces, unless the report does not list them', async () => {
    const shared = await SharedBase.open(await openWorld());
    const reason = 'conflicts with alpha-value';
    await rejectOwnValue(shared);
    expect(await shared.routesShowing('alpha', reason)).toContain(instances);
    await shared.omitQuotedNamespaces();
    expect(await shared.routesShowing('alpha', reason)).not.toContain(instances);
    expect(await shared.routesShowing('root', reason)).toContain(instances);
  });
});

describe('two teams', () => {
  it.each(seeds)(
    "nothing that beta does in private changes alpha's responses or events (seed %i)",
    async (seed) => {
      const leaks = await leaksIn(await stepsOf(seed, isFull ? 400 : 100), stage);
      expect(leaks.map(({ shared }) => shared).slice(0, 3)).toEqual(
        leaks.map(({ alone }) => alone).slice(0, 3),
      );
    },
  );

  it("a verdict counts the other team's instances without their names and reasons", async () => {
    const world = await openWorld();
    const [alpha, beta] = teamNames.map((name) => new Team(name));
    const { env, ref } = alpha;
    const send = async (user: string, route: Example['route'], body: object = {}): Promise<Response> =>
      world.send(
        await world.login(user),
        requestOf(
          example(route, () => ({ body })),
          alpha,
          beta,
        ),
      );
    for (const { name, app } of [alpha, beta]) await send(name, 'POST /apps', { name: app });
    await send('alpha', 'POST /apps/{app}/namespaces', { name: ref.namespace, isPublic: true });
    for (const [state, policy] of [['working'], ['failed', { rollBack: true }]] as const) {
      await send('alpha', `PATCH ${ns}/draft`, { set: { state } });
      await send('alpha', 'POST /releases', { env, documents: [ref], policy });
      await reportOutcome(world, beta, ref, state);
      await world.fake.advance('2s');
    }
    const failedWith = (group: object): object => ({
      verdict: { state: 'failed', rollback: {}, documents: [{ evidence: [{ count: 1, ...group }] }] },
    });
    const route = `GET ${ns}/verdict` as const;
    expect((await send('root', route)).body).toMatchObject(
      failedWith({ app: beta.app, instances: [beta.instance], reason: 'beta cannot connect' }),
    );
    expect((await send('alpha', route)).body).toMatchObject(failedWith({ instances: [] }));
    expect((await send('beta', route)).status).toBe(403);
    for (const read of [
      route,
      `GET ${ns}/releases`,
      'GET /audit',
      'GET /envs/{env}/apps/{app}/timeline',
    ] as const) {
      const { status, body } = await send('alpha', read);
      expect([status, JSON.stringify(body)], read).toEqual([200, expect.not.stringContaining('beta')]);
    }
  });

  const root = person('root');
  const plants: Readonly<Record<string, readonly [path: string, plant: (world: World) => void]>> = {
    'a list that is limited before it is scoped': [
      '/activity',
      ({ center: { activity } }) => {
        const list = activity.list.bind(activity);
        activity.list = async (principal, ...rest) =>
          (await list(root, ...rest)).filter((entry) => principal.may('viewer', entry));
      },
    ],
    'an error that shows whether a namespace exists': [
      '/namespaces/beta-main',
      ({ center: { drafts } }) => {
        const read = drafts.read.bind(drafts);
        drafts.read = (principal, name) => read(root, name).then(() => read(principal, name));
      },
    ],
    'unscoped live events': [
      '/activity',
      ({ center }) => {
        const live = center.app.get(LiveService);
        const events = live.events.bind(live);
        live.events = (_, env) => events(root, env);
      },
    ],
  };

  const shortSteps: readonly Step[] = [
    ...teamNames.flatMap((team) => story.slice(0, 6).map((action) => ({ team, action }))),
    { team: 'alpha', action: example('GET /activity', ({ env }) => ({ query: { env, limit: 3 } })) },
    {
      team: 'alpha',
      action: example('GET /envs/{env}/apps/{app}/namespaces/{namespace}'),
      isAimedAtOther: true,
    },
  ];

  it.each(Object.entries(plants))('the test finds a planted leak: %s', async (_, [path, plant]) => {
    const leaks = await leaksIn(shortSteps, { ...stage, plant });
    expect(leaks.map(({ shared }) => shared.step)).toEqual([expect.stringContaining(path)]);
  });
});
