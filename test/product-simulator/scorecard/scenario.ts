// Draws a scenario and states its truth. Nothing here knows the rules that judge a change.
import { type Draw, Fate } from '../../simulator/world/fate.js';

export const methods = ['direct', 'rollout'] as const;
const incidents = ['none', 'deployment', 'scaling', 'kill', 'backoff', 'sick-instance', 'scanner'] as const;

/** `cluster`: servers below a primary that keeps its startup values. `wrapped`: commands under `conclave run --restart`. */
export type Role = 'servers' | 'cluster' | 'workers' | 'tasks' | 'wrapped';

/** `outage`: the change is harmless, but all work begins to fail during its test. */
export type Truth = 'harmful' | 'harmless' | 'outage';

const serving: readonly Role[] = ['servers', 'cluster'];
const lasting: readonly Role[] = [...serving, 'workers'];
const all: readonly Role[] = [...lasting, 'tasks', 'wrapped'];

/** The kinds of changes, and the fleets in which each can occur. */
export const kinds = {
  'failing requests': { truth: 'harmful', roles: serving },
  'failing jobs': { truth: 'harmful', roles: [...lasting, 'tasks'] },
  'failing readiness': { truth: 'harmful', roles: serving },
  'crash at once': { truth: 'harmful', roles: all },
  'crash within 40 s': { truth: 'harmful', roles: lasting },
  'hung handler': { truth: 'harmful', roles: lasting },
  'hung restart': { truth: 'harmful', roles: ['wrapped'] },
  harmless: { truth: 'harmless', roles: all },
  hotfix: { truth: 'harmless', roles: all },
  'partial hotfix': { truth: 'harmless', roles: lasting },
  'shared outage': { truth: 'outage', roles: lasting },
  'second attempt': { truth: 'harmful', roles: lasting },
} satisfies Record<string, { truth: Truth; roles: readonly Role[] }>;

export type Kind = keyof typeof kinds;

/** What the released value does to a process. */
export interface Effect {
  /** The fraction that fails of each route or queue. */
  readonly failures?: readonly number[];
  /** True when only the jobs of a server fail, and not its requests. */
  readonly sparesRequests?: boolean;
  readonly isUnready?: boolean;
  readonly crashesAfterSeconds?: number;
  /** In the change handler, and at the start. */
  readonly hangs?: boolean;
  /** The only build that it affects. */
  readonly build?: string;
}

export interface Fleet {
  readonly role: Role;
  readonly size: number;
  /** True when a short task of the same app runs again and again next to the instances. */
  readonly hasSideTask: boolean;
  readonly builds: readonly string[];
  /** For each instance. */
  readonly requestsPerSecond: number;
  readonly jobsPerSecond: number;
  /** The fraction of the work that fails with any value. */
  readonly usualFailures: number;
  /** Undefined without a change handler. */
  readonly handlerMs: number | undefined;
  /** The check does not use the changed value. */
  readonly hasHealthCheck: boolean;
  readonly probeSeconds: number;
  readonly startMs: number;
  readonly stopMs: number;
  /** How a crash ends a process: as an uncaught error does, after closing its client, or as the kernel does. */
  readonly crashesBy: 'error' | 'close' | 'kill';
  /** The supervisor's first delay after a crash. It doubles with each further one, up to five minutes. */
  readonly restartMs: number;
  /** False when a restarted process gets another ID. */
  readonly keepsIds: boolean;
  /** How long a task runs, and the pause before the next one. */
  readonly taskMs: number;
  readonly taskPauseMs: number;
}

export interface Scenario {
  readonly seed: number;
  readonly kind: Kind;
  readonly method: (typeof methods)[number];
  readonly fleet: Fleet;
  /** The harmful release that a hotfix or a second attempt follows, and how long it runs. */
  readonly broken?: { readonly effect: Effect; readonly forMs: number } | undefined;
  /** For a second attempt: the time between the undo of that release and the change. */
  readonly undoneForMs?: number | undefined;
  readonly effect: Effect;
  readonly incident: (typeof incidents)[number];
  /** Relative to the change. */
  readonly incidentAtMs: number;
  readonly outage?: { readonly atMs: number; readonly forMs: number } | undefined;
}

/** The fraction of the work that each route or queue gets. */
export const workMix: readonly number[] = [0.4, 0.3, 0.2, 0.1];

/** Consecutive seeds take the kinds and methods in turn, so any range weights them equally. */
export function scenarioOf(seed: number): Scenario {
  const names = Object.keys(kinds) as Kind[];
  const kind = names[seed % names.length];
  const method = methods[Math.floor(seed / names.length) % methods.length];
  const draw = new Fate(seed).draw('scenario');
  const fleet = fleetOf(kind, draw);
  const incident = draw.pick(incidents.filter((each) => canOccur(each, fleet)));
  const hasBegun = incident === 'backoff' || incident === 'sick-instance';
  return {
    seed,
    kind,
    method,
    fleet,
    ...changeOf(kind, fleet, draw),
    incident,
    incidentAtMs: draw.between(-30_000, hasBegun ? -20_000 : 60_000),
  };
}

function canOccur(incident: Scenario['incident'], { role, size }: Fleet): boolean {
  if (incident === 'scanner') return serving.includes(role);
  // Otherwise no instance would be left for the change to harm.
  return size > 1 || (incident !== 'sick-instance' && incident !== 'backoff');
}

function fleetOf(kind: Kind, draw: Draw): Fleet {
  const role = draw.pick<Role>(kinds[kind].roles);
  // 50 instances take most of the CPU time, so they are rarer. 50 wrappers or tasks would take far more.
  const size = draw.pick(lasting.includes(role) ? [1, 1, 1, 1, 3, 3, 3, 3, 50] : [1, 3]);
  // Servers can run queue workers too.
  const runsJobs = !serving.includes(role) || kind === 'failing jobs' || draw.chance(0.2);
  return {
    role,
    size,
    hasSideTask: lasting.includes(role) && draw.chance(0.2),
    builds: size > 1 && draw.chance(0.25) ? ['a', 'b'] : ['a'],
    requestsPerSecond: serving.includes(role) ? draw.pick([2, 5, 20]) : 0,
    jobsPerSecond: runsJobs ? draw.pick([1, 2, 5]) : 0,
    usualFailures: draw.pick([0, 0, 0.002, 0.01]),
    handlerMs: kind === 'hung handler' || draw.chance(0.5) ? draw.between(0, 3_000) : undefined,
    hasHealthCheck: kind === 'hung restart' || draw.chance(0.3),
    probeSeconds: draw.pick([2, 5, 10]),
    startMs: draw.between(500, role === 'tasks' ? 1_500 : 8_000),
    stopMs: draw.between(100, 5_000),
    crashesBy: draw.pick(['error', 'close', 'kill'] as const),
    restartMs: draw.pick([1_000, 10_000]),
    keepsIds: draw.chance(0.5),
    taskMs: draw.between(3_000, 20_000),
    taskPauseMs: draw.between(1_000, 20_000),
  };
}

function changeOf(
  kind: Kind,
  fleet: Fleet,
  draw: Draw,
): Pick<Scenario, 'effect' | 'broken' | 'undoneForMs' | 'outage'> {
  const reach = fleet.builds.length > 1 && draw.chance(0.5) ? { build: draw.pick(fleet.builds) } : {};
  switch (kind) {
    case 'harmless':
      return { effect: {} };
    case 'shared outage':
      return { effect: {}, outage: { atMs: draw.between(0, 50_000), forMs: draw.between(15_000, 60_000) } };
    case 'hotfix': {
      const harms = (Object.keys(kinds) as Kind[])
        .filter((each) => kinds[each].truth === 'harmful' && each !== 'second attempt')
        .filter((each) => kinds[each].roles.some((role) => role === fleet.role));
      const effect = harmOf(draw.pick(harms), draw);
      return { effect: {}, broken: { effect, forMs: draw.between(10_000, 120_000) } };
    }
    case 'partial hotfix':
      return {
        effect: { failures: someFailures(draw) },
        broken: { effect: { failures: workMix.map(() => 1) }, forMs: draw.between(10_000, 60_000) },
      };
    case 'second attempt':
      return {
        effect: { ...harmOf('failing requests', draw), ...reach },
        broken: { effect: { failures: workMix.map(() => 1) }, forMs: draw.between(10_000, 60_000) },
        undoneForMs: draw.between(5_000, 60_000),
      };
    case 'failing requests':
    case 'failing jobs':
    case 'failing readiness':
    case 'crash at once':
    case 'crash within 40 s':
    case 'hung handler':
    case 'hung restart':
      return { effect: { ...harmOf(kind, draw), ...reach } };
  }
}

function harmOf(kind: Kind, draw: Draw): Effect {
  if (kind === 'failing readiness') return { isUnready: true };
  if (kind === 'crash at once') return { crashesAfterSeconds: 0 };
  if (kind === 'crash within 40 s') return { crashesAfterSeconds: draw.between(1, 40) };
  if (kind === 'hung handler' || kind === 'hung restart') return { hangs: true };
  const failures = draw.chance(1 / 3) ? workMix.map(() => 1) : someFailures(draw);
  return { failures, sparesRequests: kind === 'failing jobs' };
}

/** One route or queue fails completely, or a part of each does. */
function someFailures(draw: Draw): readonly number[] {
  const [failing, fraction] = [draw.below(workMix.length), draw.between(20, 60) / 100];
  return draw.chance(0.5) ? workMix.map((_, at) => Number(at === failing)) : workMix.map(() => fraction);
}
