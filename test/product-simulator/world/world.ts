import { type ConclaveClient } from '@conclave/client';
import { type TestCenter } from '../../../apps/center/src/testing/test-center.js';
import { type CommandInstance } from '../../../apps/cli/src/run/command-instance.js';
import { type Draw, Fate } from '../../simulator/world/fate.js';
import { Trace } from '../../simulator/world/trace.js';
import { type Observer } from '../checks/checker.js';
import { Model } from '../model/model.js';
import { Api, type Request } from './api.js';
import { Center, type PendingFault } from './center.js';
import { Connection } from './connection.js';
import { Fleet } from './fleet.js';
import { Identities } from './identities.js';
import { type LeaderChange, Store } from './store.js';
import { Process, Time } from './time.js';
import { type Pod } from './pod.js';
import { type Replica } from './replica.js';
import { type Wrapper } from './wrapper.js';

/** Two election timeouts at their longest. */
const electionMaxMs = 4_000;

/** A bug that a test adds to each center, SDK client or `conclave run`. */
export interface Plant {
  readonly center?: (center: TestCenter, world: World) => void;
  readonly client?: (client: ConclaveClient) => void;
  readonly pod?: Plant['client'];
  readonly wrapper?: (instance: CommandInstance) => void;
}

export interface WorldOptions {
  readonly seed: number;
  readonly plant?: Plant | undefined;
  /** Default 2. */
  readonly centers?: number;
  /** Default 1. */
  readonly members?: number;
  /** Default: in a third of the seeds. */
  readonly hasResources?: boolean | undefined;
  /** Receives each line of the trace. */
  readonly print?: ((line: string) => void) | undefined;
}

/** One store, two centers and a fleet on one simulated clock. */
export class World {
  /** True when instances have change handlers, some of them slow. */
  readonly hasHandlers: boolean;
  /** True when instances have a pool for each namespace's password. */
  readonly hasResources: boolean;
  /** Set in a run of rotations: the namespace from which instances read their `Logins`. */
  loginNamespace: string | undefined;
  readonly time = new Time();
  readonly model = new Model();
  readonly api = new Api(this);
  readonly fleet = new Fleet(this);
  /** The instances of `conclave run`, including those that have ended. */
  readonly pods: Pod[] = [];
  readonly wrappers: Wrapper[] = [];
  readonly replicas: Replica[] = [];
  readonly identities = new Identities(this);
  readonly trace: Trace;
  readonly observers: Observer[] = [];
  /** The approval requests that users have created, each with the call that applies it. */
  readonly approvals: { readonly env: string; readonly id: string; readonly request: Request }[] = [];
  readonly plant: Plant | undefined;
  store!: Store;
  /** A privileged client that has no faults. */
  root!: ConclaveClient;
  pendingFault: PendingFault | undefined;
  /** When a center last lost a response, or when the last leader change has ended. */
  faultedAt = -Infinity;
  /** The end of the last fault, release or change of the fleet. It is in the future during a freeze. */
  disturbedUntil = 0;
  private centers: Center[] = [];
  private readonly fate: Fate;
  private readonly draws = new Map<string, number>();

  private constructor(private readonly options: WorldOptions) {
    this.fate = new Fate(options.seed);
    this.hasHandlers = options.seed % 5 >= 3;
    this.hasResources = options.hasResources ?? options.seed % 3 === 0;
    this.trace = new Trace(options.print);
    this.plant = options.plant;
  }

  static async open(options: WorldOptions): Promise<World> {
    const world = new World(options);
    const { time } = world;
    world.store = await Store.start(time, options.members ?? 1, () => world.newRandom('engine'));
    // Without latency, the checks learn of a commit before any instance does.
    const connection = new Connection(world.store.nextMember(), new Process(time), {
      isOwn: true,
      latencyMs: 0,
    });
    // A long election would otherwise end the model's watch, which would then lag during its backoff.
    world.root = connection.client(world.newRandom('root'), { requireLeader: false });
    world.follow();
    await time.advance(10);
    await world.startCenters();
    return world;
  }

  /** Returns a stream of random numbers that does not depend on how many streams have other names. */
  newRandom(name: string): Draw {
    this.draws.set(name, (this.draws.get(name) ?? 0) + 1);
    return this.fate.draw(name, this.draws.get(name));
  }

  /** True when the instances of an app declare one path as restart-only. None restarts by itself. */
  hasRestartOnlyKey(app: string): boolean {
    return this.fate.below(3, `restart-only ${app}`, 0, 0) === 0;
  }

  get hasCenter(): boolean {
    return this.centers.some(({ process }) => !process.isKilled);
  }

  /** Replaces killed centers. */
  async startCenters(): Promise<void> {
    this.centers = this.centers.filter(({ process }) => !process.isKilled);
    while (this.centers.length < (this.options.centers ?? 2)) this.centers.push(await Center.start(this));
  }

  /** The centers that can respond, at least one. */
  async runningCenters(): Promise<readonly Center[]> {
    const running = (): Center[] => this.centers.filter(({ process: p }) => !p.isKilled && !p.isFrozen);
    if (running().length === 0) await this.startCenters();
    if (running().length === 0) await this.time.runUntil(() => running().length > 0, 600_000);
    return running();
  }

  changeLeader(by: LeaderChange): void {
    this.store.changeLeader(by);
    this.faultedAt = this.time.now + electionMaxMs;
    this.disturb(`member ${this.store.leader?.state.memberId} loses its leadership (${by})`, electionMaxMs);
  }

  notify<Hook extends keyof Observer>(hook: Hook, ...args: Parameters<Required<Observer>[Hook]>): void {
    for (const observer of this.observers)
      (observer[hook] as ((...all: unknown[]) => void) | undefined)?.call(observer, ...args);
  }

  /** @param detail is only printed, because messages can contain hashes of ciphertext, which do not replay. */
  note(text: string, detail?: string): void {
    this.trace.note(this.time.now, text);
    if (detail !== undefined) this.options.print?.(`${' '.repeat(19)}${detail.slice(0, 300)}`);
  }

  disturb(text: string, forMs = 0): void {
    this.note(text);
    this.disturbedUntil = Math.max(this.disturbedUntil, this.time.now + forMs);
  }

  async close(): Promise<void> {
    for (const center of this.centers) center.kill();
    await Promise.all(this.centers.map(({ application }) => application.close()));
  }

  private follow(): void {
    this.root.watch.events('/conclave/', { prefix: true }).subscribe(({ revision, changes }) => {
      const writes = changes.map((change) => {
        const text = change.type === 'put' ? Buffer.from(change.value).toString() : undefined;
        return [change.key, text] as const;
      });
      const commit = this.model.apply(String(revision), new Map(writes));
      const kinds = new Set(changes.map(({ key }) => key.split('/')[2]));
      const actions = commit.audit.map(({ action, reason = '' }) => ` ${action} ${reason}`.trimEnd());
      this.note(`revision ${revision}: ${[...kinds].sort().join()}${actions.join('')}`);
      if (commit.before !== commit.after) this.disturb('the configuration has changed');
      this.notify('onCommit', commit);
    });
  }
}
