import { type Leadership, type Session } from '@conclave/client';
import { BehaviorSubject, filter, firstValueFrom } from 'rxjs';
import { countKeys, inLanes } from './filling.js';
import { type Job, type Stage, type Work } from './job.js';

const handovers = 10;

export const queueJobs: readonly Job[] = [
  { name: 'SDK: election, candidates joining', usualSize: 100, prepare: joining },
  {
    name: `SDK: election, candidates and observers, ${handovers} leaders`,
    usualSize: 100,
    prepare: observing,
  },
  { name: 'SDK: waiters of a lock, each served', usualSize: 1_000, prepare: waitersServed },
  { name: 'SDK: waiters of a lock, all giving up', usualSize: 1_000, prepare: waitersGivingUp },
];

/** Each candidate has its own session, as if it were a process. */
async function sessionsOf({ client, size }: Stage): Promise<Session[]> {
  const sessions: Session[] = [];
  await inLanes(size, 50, async () => sessions.push(await client.locks.session({ ttl: '10m' })));
  return sessions;
}

/** Lets the candidates join ten at a time. Returns their campaigns. */
async function join({ client }: Stage, sessions: readonly Session[]): Promise<Promise<Leadership>[]> {
  const campaigns: Promise<Leadership>[] = [];
  await inLanes(sessions.length, 10, async (at) => {
    const session = sessions[at];
    campaigns.push(client.elections.election('leader', { session }).campaign());
    const key = `elections/leader/${session.leaseId.toString(16)}`;
    while ((await client.kv.get(key)) === null);
  });
  return campaigns;
}

async function joining(stage: Stage): Promise<Work> {
  const sessions = await sessionsOf(stage);
  return async () => {
    const [first] = await join(stage, sessions);
    await first;
    return () => countKeys(stage, 'elections/leader/');
  };
}

async function observing(stage: Stage): Promise<Work> {
  const { client, size } = stage;
  const campaigns = await join(stage, await sessionsOf(stage));
  return async () => {
    const told = new BehaviorSubject(0);
    for (let observer = 0; observer < size; observer++)
      client.elections
        .election('leader')
        .observe()
        .subscribe(() => told.next(told.value + 1));
    for (let leaders = 1; leaders <= handovers; leaders++) {
      await firstValueFrom(told.pipe(filter((count) => count >= leaders * size)));
      if (leaders < handovers) await (await campaigns[leaders - 1]).resign();
    }
    return () => told.value / handovers;
  };
}

async function waitersServed({ client, size }: Stage): Promise<Work> {
  const mutex = client.locks.mutex('stock');
  const first = await mutex.acquire();
  return async () => {
    const waits = Array.from({ length: size }, () => mutex.acquire().then((lock) => lock.release()));
    await first.release();
    const served = await Promise.all(waits);
    return () => served.length;
  };
}

async function waitersGivingUp({ client, size }: Stage): Promise<Work> {
  const mutex = client.locks.mutex('stock');
  const holder = await mutex.acquire();
  return async () => {
    const stop = new AbortController();
    const waits = Array.from({ length: size }, () => mutex.acquire({ signal: stop.signal }));
    await holder.verify();
    stop.abort();
    const outcomes = await Promise.allSettled(waits);
    return () => outcomes.filter(({ status }) => status === 'rejected').length;
  };
}
