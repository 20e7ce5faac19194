import { type Draw, Fate } from '../../simulator/world/fate.js';
import { appOf, apps, common, envs, namespaces, ownNamespaces, type Place } from '../world/cast.js';
import { accessKinds } from './access.js';
import { administrationKinds } from './administration.js';
import { draftKinds, rejectedKinds } from './drafts.js';
import { eventKinds } from './events.js';
import { incidentKinds } from './incidents.js';
import { jobKinds } from './jobs.js';
import { keyKinds } from './keys.js';
import { type Kinds, type Operation, type Target } from './operation.js';
import { releaseKinds } from './releases.js';
import { wrapperKinds } from './restarts.js';
import { rotationKinds } from './rotations.js';
import { leaderKinds, scenarioKinds } from './scenarios.js';
import { variableKinds } from './variables.js';
import { verdictKinds } from './verdicts.js';
import { podKinds } from './deployments.js';

const routineKinds: Kinds = {
  ...draftKinds,
  ...releaseKinds,
  ...keyKinds,
  ...administrationKinds,
  ...eventKinds,
};

export const kinds: Kinds = {
  ...routineKinds,
  ...incidentKinds,
  ...accessKinds,
  ...scenarioKinds,
  ...leaderKinds,
  ...variableKinds,
  ...wrapperKinds,
  ...podKinds,
  ...verdictKinds,
  ...jobKinds,
  ...rotationKinds,
  ...rejectedKinds,
};

/** Before this many operations there is little to restore. */
const firstIncident = 12;
/** Beyond the serials of all other operations, so that values stay unique. */
const firstScenarioSerial = 100_000;

/** The short seeds of the planted bugs end before this operation. */
const firstVariable = 20;

/** The kinds that can take the place of another one. Each time, one of the list is drawn. */
const substitutes: Readonly<Record<string, readonly string[] | undefined>> = {
  'set-note': ['set-json', 'import-expanded'],
  'set-password': ['import-expanded'],
  browse: ['export-env'],
  investigate: ['export-env'],
};

/** Without these, little else has an effect. */
const alwaysEnabled = ['release', 'start', 'wait', 'discard'];

/**
 * Draws the operations of a seed. Each seed enables a random subset of the kinds and prefers some places (swarm
 * testing), so that features which are rare on average meet each other often in some seeds.
 */
export function planOf(seed: number, count: number): readonly Operation[] {
  const fate = new Fate(seed);
  const routine = routineOf(seed, count);
  const operations = withAccess(withIncidents(routine, fate.draw('incidents')), fate.draw('access'));
  const all = withLeaderChanges(withScenarios(operations, fate.draw('scenarios')), fate.draw('leaders'));
  return withJob(withVariables(all, fate.draw('variables')), count, fate.draw('jobs'));
}

/** The usual sequences around a fleet under `conclave run --restart`, with their weights. */
const restartChains: ReadonlyMap<readonly string[], number> = new Map([
  [['set-note', 'release', 'await-restarts'], 5],
  [['set-note', 'release'], 2],
  [['set-secret', 'release', 'await-restarts'], 1],
  [['set-note', 'rollout', 'await-restarts'], 1],
  [['set-harmful', 'release', 'await-restarts', 'rollback'], 4],
  [['set-harmful', 'release', 'await-restarts'], 0.5],
  [['set-harmful', 'rollout', 'await-restarts', 'discard'], 1],
  [
    [
      'set-harmful',
      'release',
      'await-restarts',
      'set-harmful',
      'release',
      'await-restarts',
      'rollback',
      'rollback',
    ],
    1,
  ],
  [['rollback', 'await-restarts'], 0.5],
]);
const restartFaults = ['stop-wrapper', 'crash-wrapper', 'freeze-wrapper', 'change-leader', 'lose-response'];

/** Draws the operations of a seed's second run, in which one app's instances restart for each release. */
export function restartPlanOf(seed: number, count: number): readonly Operation[] {
  const fleet = { first: ['start-wrappers'], events: restartFaults, always: [], rate: 0.12 };
  return fleetPlanOf(new Fate(seed).draw('restarts'), count, fleet);
}

/** Draws the operations of a seed's third run, in which instances start and stop slowly, or are in a crash loop. */
export function deploymentPlanOf(seed: number, count: number): readonly Operation[] {
  const fleet = {
    first: ['start-pods'],
    events: ['crash-pods', 'change-leader'],
    always: ['replace-pod'],
    rate: 0.4,
  };
  return fleetPlanOf(new Fate(seed).draw('deployments'), count, fleet);
}

const verdictChains: ReadonlyMap<readonly string[], number> = new Map([
  [['release-harmless', 'await-verdict', 'wait'], 4],
  [['release-harmless'], 1],
  [['release-harmful', 'await-verdict', 'wait', 'release-harmless', 'await-verdict', 'scale-up', 'wait'], 4],
  [['release-harmful', 'wait', 'release-harmful', 'await-verdict', 'release-harmless', 'wait'], 1],
  [['release-harmful', 'colleague-rollback', 'await-verdict'], 1],
  [['set-default'], 0.5],
]);

/** Draws the operations of a seed's fourth run, in which the center concludes releases and rolls them back. */
export function verdictPlanOf(seed: number, count: number): readonly Operation[] {
  const fleet = {
    first: ['set-default', 'start-replicas'],
    chains: verdictChains,
    events: [
      'crash-replica',
      'kill-center',
      'kill-every-center',
      'freeze-center',
      'lose-response',
      'change-leader',
    ],
    always: ['replace-replica', 'replace-replica', 'scale-up', 'scale-down'],
    rate: 0.4,
  };
  return fleetPlanOf(new Fate(seed).draw('verdicts'), count, fleet);
}

const rotationChains: ReadonlyMap<readonly string[], number> = new Map([
  [['rotate-password', 'await-drain'], 4],
  [['rotate-password'], 1],
  [['rotate-with-size', 'await-drain', 'reset-size', 'await-drain'], 2],
  [['copy-password', 'await-drain', 'rotate-password', 'await-drain'], 2],
  [['rotate-password', 'rollback', 'await-drain'], 1],
  [['rotate-login', 'await-drain', 'await-drain', 'await-drain', 'await-drain'], 6],
  [['rotate-login', 'await-drain'], 2],
]);

/** Draws the operations of a seed's fifth run, in which passwords are rotated and revoked. */
export function rotationPlanOf(seed: number, count: number): readonly Operation[] {
  const fleet = {
    first: ['start-pooled'],
    chains: rotationChains,
    events: ['stop', 'crash', 'freeze', 'change-leader', 'lose-response'],
    always: ['start'],
    rate: 0.15,
  };
  return fleetPlanOf(new Fate(seed).draw('rotations'), count, fleet);
}

interface FleetEvents {
  readonly first: readonly string[];
  readonly chains?: typeof restartChains;
  /** A seed has each of these, or not. */
  readonly events: readonly string[];
  readonly always: readonly string[];
  readonly rate: number;
}

function fleetPlanOf(
  draw: Draw,
  count: number,
  { first, chains = restartChains, events, always, rate }: FleetEvents,
): readonly Operation[] {
  const env = draw.pick(envs);
  const names = ownNamespaces('blog');
  const faults = [...always, ...events.filter(() => draw.chance(0.5))];
  const operations = first.map((kind, at) => drawn(draw, kind, { env, name: names[0], serial: at + 1 }));
  const add = (kind: string, name: string): void =>
    void operations.push(drawn(draw, kind, { env, name, serial: operations.length + 1 }));
  while (operations.length < count) {
    const name = draw.pick([...names, names[0], common]);
    for (const kind of weighted(draw, chains)) {
      add(kind, name);
      if (faults.length > 0 && draw.chance(rate)) add(draw.pick(faults), name);
    }
  }
  return operations.slice(0, count);
}

/** The operations of a seed without those that come in addition. */
export function routineOf(seed: number, count: number): readonly Operation[] {
  const planner = new Planner(new Fate(seed).draw('plan'));
  while (planner.operations.length < count) planner.addChain();
  return planner.operations.slice(0, count);
}

/** These replace similar operations, so that a seed takes no longer and keeps the rest of its sequence. */
function withVariables(others: readonly Operation[], draw: Draw): readonly Operation[] {
  const first = others.findIndex(({ serial }) => serial === firstVariable);
  return others.map((operation, at) => {
    const { kind, env, name, serial } = operation;
    const candidates = substitutes[kind];
    if (first < 0 || at < first || candidates === undefined || draw.chance(0.5)) return operation;
    return drawn(draw, draw.pick(candidates), { env, name, serial });
  });
}

/** It comes last, so that it changes nothing in the sequence before it. The short seeds have none. */
function withJob(others: readonly Operation[], count: number, draw: Draw): readonly Operation[] {
  if (count < 100) return others;
  const { env, name } = others[0];
  return [...others, drawn(draw, 'failed-job', { env, name, serial: count + 1 })];
}

/** Half of the seeds change the store's leader. */
function withLeaderChanges(others: readonly Operation[], draw: Draw): readonly Operation[] {
  if (draw.chance(0.5)) return others;
  return others.flatMap((operation) => {
    const { env, name, serial } = operation;
    if (serial <= firstIncident || !draw.chance(0.04)) return operation;
    return [operation, drawn(draw, 'change-leader', { env, name, serial })];
  });
}

function withScenarios(others: readonly Operation[], draw: Draw): readonly Operation[] {
  const rate = draw.pick([0.02, 0.05]);
  const weights = new Map(Object.entries(scenarioKinds).map(([name, { weight }]) => [name, weight]));
  let serial = firstScenarioSerial;
  return others.flatMap((operation) => {
    if (operation.serial <= firstIncident || !draw.chance(rate)) return operation;
    const { env, name } = operation;
    const chain = [operation];
    for (let kind: string | undefined = weighted(draw, weights); kind !== undefined;) {
      chain.push(drawn(draw, kind, { env, name, serial: serial++ }));
      const next: readonly string[] = scenarioKinds[kind]?.next ?? [];
      kind = next.length > 0 && draw.chance(0.85) ? draw.pick(next) : undefined;
    }
    return chain;
  });
}

/** Half of the seeds have single sign-on, pipelines and delegation. */
function withAccess(others: readonly Operation[], draw: Draw): readonly Operation[] {
  if (draw.chance(0.5)) return others;
  const weights = new Map(Object.entries(accessKinds).map(([name, { weight }]) => [name, weight]));
  return others.flatMap((operation, at) => {
    const { env, name, serial } = operation;
    if (at === 0) return [drawn(draw, 'set-up-sign-in', { env, name, serial }), operation];
    // Values are unique by their serial, which an incident shares with the operation before it.
    if (operation.kind in incidentKinds || !draw.chance(0.3)) return operation;
    return [operation, drawn(draw, weighted(draw, weights), { env, name, serial })];
  });
}

/** An incident does not wait for a chain to end, so its operations come in addition, at any point. */
function withIncidents(routine: readonly Operation[], draw: Draw): readonly Operation[] {
  const rate = draw.pick([0.04, 0.08, 0.2]);
  const weights = new Map(Object.entries(incidentKinds).map(([name, { weight }]) => [name, weight]));
  return routine.flatMap((operation) => {
    const { env, serial } = operation;
    if (serial < firstIncident || !draw.chance(rate)) return operation;
    const name = draw.chance(0.6) ? operation.name : draw.pick(namespaces);
    return [operation, drawn(draw, weighted(draw, weights), { env, name, serial })];
  });
}

function drawn(draw: Draw, kind: string, target: Target, sibling?: string): Operation {
  const context = { ...target, sibling };
  const args = kinds[kind].args?.(draw, context) ?? {};
  return { kind, ...target, args, options: kinds[kind].options?.(draw, context) ?? {} };
}

function weighted<T>(draw: Draw, weights: ReadonlyMap<T, number>): T {
  let rest = draw.next() * [...weights.values()].reduce((sum, weight) => sum + weight);
  return [...weights].find(([, weight]) => (rest -= weight) < 0)![0];
}

class Planner {
  readonly operations: Operation[] = [];
  private readonly weights: ReadonlyMap<string, number>;
  private readonly places: ReadonlyMap<Place, number>;
  private place: Place;

  constructor(private readonly draw: Draw) {
    const enabled = draw.pick([0.35, 0.6, 0.9]);
    const factorOf = (name: string): number =>
      alwaysEnabled.includes(name) ? 1 : draw.chance(enabled) ? draw.pick([1, 1, 3]) : 0;
    this.weights = new Map(
      Object.entries(routineKinds).map(([name, { weight }]) => [name, weight * factorOf(name)]),
    );
    const favorite = draw.pick([...envs, 'prod']);
    const places = envs.flatMap((env) => namespaces.map((name) => ({ env, name })));
    this.places = new Map(
      places.map((place) => [place, draw.pick([1, 2, 6]) * (place.env === favorite ? 6 : 1)]),
    );
    this.place = weighted(draw, this.places);
    for (const app of apps) this.add('start', { env: favorite, name: `${app}/main` });
  }

  /** Adds an operation, and those that usually follow it. */
  addChain(): void {
    const { draw } = this;
    if (draw.chance(0.4)) this.place = weighted(draw, this.places);
    let sibling: string | undefined;
    for (let name: string | undefined = weighted(draw, this.weights); name !== undefined;) {
      this.add(name, this.place, sibling);
      if (name in draftKinds && sibling === undefined && draw.chance(0.2)) {
        sibling = draw.pick(
          namespaces.filter((each) => each !== this.place.name && appOf(each) === appOf(this.place.name)),
        );
        this.add(draw.pick([name, 'set-note']), { ...this.place, name: sibling });
      }
      const next: readonly string[] = (kinds[name].next ?? []).filter((each) => this.weights.get(each)! > 0);
      name = next.length > 0 && draw.chance(0.8) ? draw.pick(next) : undefined;
    }
  }

  private add(kind: string, place: Place, sibling?: string): void {
    const target = { ...place, serial: this.operations.length + 1 };
    this.operations.push(drawn(this.draw, kind, target, sibling));
  }
}
