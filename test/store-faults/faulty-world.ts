import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { centerPrefixes } from '@conclave/config-model';
import { of } from 'rxjs';
import { WebhookSender } from '../../apps/center/src/activity/webhook/webhook-sender.js';
import { MemberAccounts } from '../../apps/center/src/platform/member/accounts.js';
import { type Member } from '../../apps/center/src/platform/runtime/runtime.js';
import { requestProgress } from '../../apps/center/src/platform/store/request-receipts.js';
import { type FakeWorld } from '../../libs/client/src/testing/fake-client.js';
import { trackSignInWork } from '../identity/real-work.js';
import { type Activity, type Example, type Request, requestOf } from '../isolation/example.js';
import { stepMs } from '../isolation/scenario.js';
import { Team } from '../isolation/team.js';
import { type Headers, type Response, World } from '../isolation/world.js';
import { difference, effectOf, firstRevision, type State } from './effect.js';
import { clientOver, FaultyConnection } from './faulty-client.js';
import { faultyMember } from './faulty-member.js';
import { type Injector } from './injector.js';
import { forgetEventsAfter, readRows, restoreRows } from './saved-store.js';
import { UserTable } from '../isolation/saved-users.js';

/** Something that needs the users, the clock or the center's client. */
export interface Preparation {
  readonly title: string;
  readonly prepare: (stage: FaultyWorld) => Promise<unknown> | void;
}

export type Step = Example | Activity | Preparation;

const roundsWithoutTime = 5;
const roundsMax = 120;

/** The isolation test's world with one team, in which the center's calls pass an injector. */
export class FaultyWorld {
  readonly team = new Team('alpha');
  private readonly other = new Team('beta');

  private constructor(
    readonly world: World,
    readonly memory: FakeWorld,
    readonly connection: FaultyConnection,
    readonly client: ConclaveClient,
    readonly users: UserTable,
    /** Real I/O in progress, which the simulated clock must not overtake. */
    private readonly pending: Set<Promise<unknown>>,
  ) {}

  static async open(
    member: Member,
    injector: Injector,
    hasIndex = false,
    hasAuthStatus = false,
  ): Promise<FaultyWorld> {
    const fake = fakeConclave();
    const memory = Reflect.get(fake, 'world') as FakeWorld;
    memory.store.write((mvcc) => (mvcc.revision = firstRevision));
    const connection = new FaultyConnection(memory.store, injector);
    const client = clientOver(connection, memory);
    const pending = new Set<Promise<unknown>>();
    const tracked: Member = { isPresent: true, call: tracking(pending, member.call.bind(member)) };
    if (hasAuthStatus) serveAuthStatus(client, tracked);
    const world = await World.open(faultyMember(tracked, injector), { fake, client, hasIndex });
    // The world reuses these sessions, so they must be part of every saved state.
    for (const user of ['root', 'alpha', 'person:alpha']) await world.login(user);
    if (hasIndex) await world.center.index.queries();
    // After a failure, the index loads modules and opens its database again.
    const index = world.center.index as unknown as Record<string, (...args: unknown[]) => Promise<unknown>>;
    for (const method of ['openAt', 'fail']) index[method] = tracking(pending, index[method].bind(index));
    const sender = world.center.app.get(WebhookSender);
    sender.post = tracking(pending, sender.post.bind(sender));
    trackSignInWork(world.center, pending);
    return new FaultyWorld(world, memory, connection, client, new UserTable(member), pending);
  }

  requestOf(example: Example): Request {
    return requestOf(example, this.team, this.other);
  }

  userOf({ access, isAboutLogin, isReview, isDelegated }: Example): string {
    if (isDelegated) return `person:${this.team.name}`;
    if (access === 'root') return 'root';
    return isAboutLogin || isReview ? `${this.team.name}2` : this.team.name;
  }

  loginFor(example: Example): Promise<Headers> {
    return this.world.loginFor(example.access === 'root' ? 'root' : this.team.name, example);
  }

  /** Sends a request. Simulated time passes only while the request waits for nothing else. */
  async send(headers: Headers, request: Request): Promise<Response> {
    let response: Response | undefined;
    // The guards run before the center tracks the request, and their reads are not a job's.
    const sending = asRequest(() => this.world.send(headers, request)).then(
      (received) => (response = received),
    );
    for (let round = 0; round < roundsMax; round += 1) {
      await Promise.race([sending, this.settle()]);
      if (response !== undefined) return response;
      if (round >= roundsWithoutTime) await this.advance(500);
    }
    throw new Error(`${request.method} ${request.url} did not respond`);
  }

  /** Performs a step, and lets the usual time pass. */
  async perform(step: Step): Promise<Response | undefined> {
    let response: Response | undefined;
    if ('prepare' in step) await step.prepare(this);
    else if ('run' in step) await step.run(this.world, this.team, this.other);
    else {
      response = await this.send(await this.loginFor(step), this.requestOf(step));
      if (response.status < 300) this.team.remember(step.route, response.body);
      else if (!step.mayFail) throw new Error(`${step.route} failed: ${JSON.stringify(response)}`);
    }
    await this.advance(stepMs);
    return response;
  }

  async advance(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 1_000) {
      await this.world.fake.advance(Math.min(left, 1_000));
      if (this.pending.size > 0) await this.settle();
    }
  }

  /** Waits until all work is done that needs no simulated time. */
  async settle(): Promise<void> {
    do {
      await Promise.allSettled(this.pending);
      await this.world.fake.settle();
    } while (this.pending.size > 0);
  }

  async state(): Promise<State> {
    await this.settle();
    const { store } = this.memory;
    return { revision: store.revision, rows: await readRows(store), users: await this.users.read() };
  }

  async restore(saved: State): Promise<void> {
    const { revision, rows, users } = saved;
    await this.users.restore(users);
    // The center ends a trial whose row it sees before the trial's gray releases.
    const isTrial = (key: string): boolean => key.startsWith(centerPrefixes.trials);
    for (const isRestored of [(key: string) => !isTrial(key), isTrial]) {
      if (await restoreRows(this.memory.store, rows, isRestored)) await this.settle();
    }
    const changes = difference(effectOf(saved, { ...(await this.state()), users }), []);
    if (changes !== '') throw new Error(`the center has changed the restored state:${changes}`);
    forgetEventsAfter(this.memory.store, revision);
  }
}

/** Calls made by this work count as those of a request. */
export function asRequest<T>(work: () => Promise<T>): Promise<T> {
  const progress = { key: undefined, actions: [], hasWritten: false, isOver: false };
  return requestProgress.run(progress, work).finally(() => (progress.isOver = true));
}

/** The store in memory has no users, so the center's client reads the state of the member's. */
function serveAuthStatus(client: ConclaveClient, member: Member): void {
  const call = async () => {
    const { isEnabled, authRevision } = await new MemberAccounts(member).describe('', true);
    return { enabled: isEnabled, authRevision };
  };
  Object.assign(client, { cluster: { ...client.cluster, endpoints$: of(['member']), call } });
}

function tracking<Args extends unknown[], T>(
  pending: Set<Promise<unknown>>,
  work: (...args: Args) => Promise<T>,
): (...args: Args) => Promise<T> {
  return (...args) => {
    const running = work(...args).finally(() => pending.delete(running));
    pending.add(running);
    return running;
  };
}
