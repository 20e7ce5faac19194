import { type LiveEvent } from '@conclave/center-api';
import { centerPrefixes, decodeAudit } from '@conclave/config-model';
import * as fc from 'fast-check';
import { type Member } from '../../apps/center/src/platform/runtime/runtime.js';
import { type Contract } from './contract.js';
import { type Activity, type Example, requestOf } from './example.js';
import { examples, story } from './examples.js';
import { UserTable } from './saved-users.js';
import { Team, type TeamName } from './team.js';
import { type Response, World } from './world.js';

export interface Step {
  readonly team: TeamName;
  readonly action: Example | Activity;
  /** The request names the other team's objects instead of the team's own. */
  readonly isAimedAtOther?: boolean;
}

/** What alpha receives in one of its steps. The events are those since its previous step. */
export interface Observation {
  readonly step: string;
  readonly response: string;
  readonly events: readonly string[];
}

export interface Stage {
  readonly member: Member;
  readonly contract: Contract;
  /** Changes the center before the first step. */
  readonly plant?: (world: World) => void;
}

/** Longer than the time for which a driver gathers changes, so that its decision about one step precedes the next. */
export const stepMs = 200;

/**
 * Beta goes through the story ahead of alpha, by a distance that the seed chooses. Alpha also aims each request at
 * beta's objects. Then both send random requests, and alpha reads everything again.
 */
export async function stepsOf(seed: number, randomSteps: number): Promise<Step[]> {
  const sample = <T>(arbitrary: fc.Arbitrary<T>, numRuns: number): Promise<T[]> =>
    fc.sample<T>(arbitrary, { seed, numRuns, plugins: [fc.unbiased()] });
  const both = (action: Example | Activity): Step[] =>
    ('route' in action && !action.isAboutLogin ? [true, false] : [false]).map((isAimedAtOther) => ({
      team: 'alpha',
      action,
      isAimedAtOther,
    }));
  const isRead = (action: Example | Activity): boolean => 'route' in action && action.route.startsWith('GET');
  const leads = await sample(fc.integer({ min: 0, max: 6 }), story.length);
  let done = 0;
  const stories = story.flatMap((action, at) => {
    const ahead = story.slice(done, Math.max(done, at + leads[at]));
    done += ahead.length;
    return [...ahead.map((each): Step => ({ team: 'beta', action: each })), ...both(action)];
  });
  // Several tokens of one app would be listed in the order of their random names.
  const repeatable = examples.filter(({ access, route }) => access === undefined && route !== 'POST /tokens');
  const random = fc.oneof(
    fc.record<Step>({
      team: fc.constant('alpha'),
      action: fc.constantFrom(...repeatable),
      isAimedAtOther: fc.boolean(),
    }),
    fc.record<Step>({
      team: fc.constant('beta'),
      action: fc.constantFrom(...repeatable.filter((each) => !isRead(each))),
      isAimedAtOther: fc.constantFrom(false, false, true),
    }),
  );
  return [...stories, ...(await sample(random, randomSteps)), ...repeatable.filter(isRead).flatMap(both)];
}

/** Returns the steps in which alpha receives something else than in a world where beta does nothing. */
export async function leaksIn(
  steps: readonly Step[],
  stage: Stage,
): Promise<{ readonly alone: Observation; readonly shared: Observation }[]> {
  const alone = await observe(steps, stage, ['alpha']);
  const shared = await observe(steps, stage, ['alpha', 'beta']);
  return alone
    .map((each, at) => ({ alone: each, shared: shared[at] }))
    .filter((pair) => JSON.stringify(pair.alone) !== JSON.stringify(pair.shared));
}

async function observe(
  steps: readonly Step[],
  stage: Stage,
  active: readonly TeamName[],
): Promise<Observation[]> {
  const users = new UserTable(stage.member);
  const saved = await users.read();
  const world = await World.open(stage.member);
  try {
    stage.plant?.(world);
    const teams = { alpha: new Team('alpha'), beta: new Team('beta') };
    const eventsSince = await world.listen(await world.login('alpha'), teams.alpha.env);
    const observations: Observation[] = [];
    for (const step of steps) {
      // Time also passes for skipped steps, so both worlds have the same timestamps.
      await world.fake.advance(stepMs);
      if (!active.includes(step.team)) continue;
      const { title, response } = await perform(world, stage.contract, teams, step);
      if (step.team === 'alpha') observations.push(observationOf(title, response, await eventsSince()));
    }
    if (world.defects.length > 0) throw new AggregateError(world.defects, String(world.defects[0]));
    return observations;
  } finally {
    await world.close();
    await users.restore(saved);
  }
}

async function perform(
  world: World,
  contract: Contract,
  teams: Readonly<Record<TeamName, Team>>,
  { team, action, isAimedAtOther = false }: Step,
): Promise<{ readonly title: string; readonly response?: Partial<Response> }> {
  const [own, other] =
    (team === 'alpha') === isAimedAtOther ? [teams.beta, teams.alpha] : [teams.alpha, teams.beta];
  if ('run' in action) {
    await action.run(world, own, other);
    return { title: action.title };
  }
  const request = requestOf(action, own, other);
  const login = await world.loginFor(team, action);
  const response = await world.send(login, request);
  const violations = contract.violationsOf(action.route, response);
  if (violations.length > 0) throw new Error(`${action.route} violates its schema: ${violations.join('; ')}`);
  if (response.status < 300 && !isAimedAtOther) own.remember(action.route, response.body);
  const title = `${request.method} ${request.url}`;
  if (/^GET .*\/(activity|audit|timeline)$/.test(action.route))
    return { title, response: await withoutTies(world, response) };
  return { title, response: action.isMeasured ? { status: response.status } : response };
}

/** Audit entries of different commits in one millisecond are in random order, so only their time is compared. */
async function withoutTies({ store }: World, response: Response): Promise<Response> {
  const { entries } = await store.kv.range(centerPrefixes.audit, { prefix: true });
  const times = entries.filter(({ text }) => text.includes('alpha')).map(({ text }) => decodeAudit(text).at);
  const tied = new Set<unknown>(times.filter((at, index) => at === times[index - 1]));
  return JSON.parse(JSON.stringify(response), (_, value: unknown) => {
    const { at, action } = (value ?? {}) as { readonly at?: unknown; readonly action?: unknown };
    return action !== undefined && tied.has(at) ? { at } : value;
  }) as Response;
}

function observationOf(title: string, response: unknown, events: readonly LiveEvent[]): Observation {
  return {
    step: masked(title),
    response: masked(response ?? null),
    events: events.map((event) => JSON.stringify(event)).sort(),
  };
}

/**
 * The fields that can hold a revision or a lease ID. The store has one counter for each, so any write changes the
 * values that follow. A fencing token is a revision, also in the `detail` of an audit entry.
 */
const counters = new Set(['revision', 'token', 'draft', 'detail', 'id']);

/** Replaces revisions, lease IDs, random IDs, sampled times, and the keys and ciphertexts that follow a key's ID. */
function masked(value: unknown): string {
  const text = JSON.stringify(value, (key, field: unknown) => {
    // One timer drives all rollouts, and starts with the first of any team.
    if (key === 'bakedMs') return '#';
    // The center learns when a lock was acquired from samples of the revision, and any caller's read takes one.
    if (key === 'since' && typeof field === 'object') return { ...field, at: '#' };
    if (typeof field !== 'string') return field;
    if (counters.has(key) && /^[0-9a-f]+$/.test(field)) return '#';
    return key === 'key' && field.startsWith('/conclave/scopes/') ? field.replace(/[^/]+$/, '#') : field;
  });
  return text
    .replace(/(?<=(@|%40)\w+(\/|%2F))[a-z2-9]{6}(:[\w-]{43})?/g, '#')
    .replace(/\b[B-Z]{4}-[B-Z]{4}\b|\bconclave\.[\w-]{43}/g, '#')
    .replace(/(?<=\btoken )\d+/g, '#')
    .replace(/\b[0-9a-f]{16}\b/g, '#')
    .replace(/\b[0-9a-f]{32}\b/g, '#')
    .replace(/\b0[0-9a-z]{6}[0-9a-f]{6}\b/g, '#')
    .replace(/(?<=k-#(:|":"))[\w+/=-]+/g, '#')
    .replace(/(?<=\d{13}-)[0-9a-f]{8}\b/g, '#');
}
