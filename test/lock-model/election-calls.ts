import { type Leadership } from '@conclave/client';
import { BehaviorSubject, type Observable } from 'rxjs';
import { type Application, outageErrors, waitErrors } from './application.js';
import { LeaderWork } from './leader-work.js';

export const electionNames = ['e', 'e', 'e', 'f'] as const;

/** A call that campaigns until it is stopped. */
export interface LastingCandidate {
  readonly title: string;
  readonly election: string;
  /** Present for a participation. */
  readonly eligible$?: BehaviorSubject<boolean>;
  /** The role that a participation has emitted last. */
  role?: string;
  /** True while nothing that the application did or allowed has ended its campaign. */
  mustCampaign(): boolean;
}

/** Makes one random call of the election API, and adds it to the list if it lasts. */
export async function callElection(application: Application, lasting: LastingCandidate[]): Promise<void> {
  const { world, client, name } = application;
  const { draw } = world;
  const election = draw.pick(electionNames);
  const method = draw.pick(['runAsLeader', 'runAsLeader', 'participate', 'participate', 'campaign'] as const);
  const lease = await application.leaseOptions();
  const drain =
    method === 'campaign' ? undefined : draw.pick([undefined, undefined, undefined, 0, 2_000, 20_000]);
  const cooldown = draw.pick([undefined, 0, 3_000]);
  const onLost = draw.pick([undefined, undefined, undefined, 'throw', 'exit'] as const);
  const steps = draw.pick([2, Infinity, Infinity]);
  const title = world.begin(`${name} ${election} ${method}`, { ...lease, drain, cooldown, onLost, steps });
  const subject = client.elections.election(election, { ...lease, value: name.slice(0, 2) });
  const signal = application.signal(title);
  const term = {
    title,
    election,
    ttlMs: lease.ttl,
    drainMs: drain,
    isOwnFunction: method === 'runAsLeader',
  };
  const work = (leadership: Leadership, count: number, eligible$?: Observable<boolean>): Promise<void> =>
    new LeaderWork(application, leadership, { ...term, eligible$ }).run(count);
  const mustCampaign = (): boolean =>
    world.unsettled.has(title) && application.closed === undefined && signal?.aborted !== true;

  async function runAsLeader(): Promise<void> {
    if (steps === Infinity) lasting.push({ title, election, mustCampaign });
    await subject.runAsLeader((leadership) => work(leadership, steps), { drain, cooldown, onLost, signal });
  }

  async function campaign(): Promise<void> {
    const leadership = await subject.campaign({ signal, wait: draw.pick([undefined, 0, 3_000]) });
    const running = work(leadership, 2);
    leadership.waitUntil(running);
    await running.finally(() => leadership.resign());
  }

  function participate(): Promise<void> {
    const eligible$ = new BehaviorSubject(draw.chance(0.6));
    const candidate: LastingCandidate = { title, election, eligible$, mustCampaign };
    lasting.push(candidate);
    let current: Leadership | undefined;
    return new Promise((resolve, reject) => {
      const subscription = subject.participate({ drain, cooldown, eligible$ }).subscribe({
        next: (state) => {
          candidate.role = state.role;
          if (!('leadership' in state) || state.leadership === current) return;
          current = state.leadership;
          if (!eligible$.value) world.fail('eligibility', `${title} is elected while it is not eligible`);
          // The application resigns when its work fails.
          current.waitUntil(
            work(current, Infinity, eligible$).catch(() => void state.leadership.resign({ drain })),
          );
        },
        error: reject,
        complete: resolve,
      });
      signal?.addEventListener('abort', () => resolve(subscription.unsubscribe()));
    });
  }

  const codes = {
    runAsLeader: [...waitErrors, ...(onLost === undefined ? [] : ['leadership-lost'])],
    campaign: [...waitErrors, ...outageErrors, 'leadership-lost'],
    participate: ['lease-expired'],
  };
  const calls = { runAsLeader, campaign, participate };
  await world.track(title, calls[method](), codes[method]);
}
