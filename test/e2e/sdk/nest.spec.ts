import { describe, expect, it, onTestFinished } from 'vitest';
import { type Fixture } from '../../members/member-fixture.js';
import { quickTargets } from '../../members/targets.js';
import { NestWorkerProcess } from './nest-worker-process.js';
import { shareMembers } from './test-members.js';

const sharedMember = shareMembers();

function work(fixture: Fixture): NestWorkerProcess {
  const worker = NestWorkerProcess.start(fixture.member.url);
  onTestFinished(async () => void (await worker.end('SIGKILL')));
  return worker;
}

/** Returns the worker that leads first, then the other one. */
async function leaderFirst(
  pair: readonly [NestWorkerProcess, NestWorkerProcess],
): Promise<[NestWorkerProcess, NestWorkerProcess]> {
  const [a, b] = pair;
  const leader = await Promise.race(pair.map((worker) => worker.until('leading').then(() => worker)));
  return leader === a ? [a, b] : [b, a];
}

describe.each(quickTargets)('Nest applications in processes of their own, on %s', (kind) => {
  it('one leads and runs what leaders run; when it is killed, the other one does', async () => {
    const fixture = await sharedMember(kind);
    const [leader, follower] = await leaderFirst([work(fixture), work(fixture)]);
    await leader.until('leader-cron', 2);
    expect(follower.count('leader-cron') + follower.count('elected')).toBe(0);
    const first = await fixture.client().elections.election('work').leader();
    await leader.end('SIGKILL');
    const elected = await follower.until('elected');
    await follower.until('leader-cron');
    const second = await fixture.client().elections.election('work').leader();
    expect(second?.text).not.toBe(first?.text);
    expect(elected).toMatchObject({ term: String(second?.term) });
  });

  it('each due time has one run, and each lock one holder, over both', async () => {
    const fixture = await sharedMember(kind);
    const client = fixture.client();
    const claims: string[] = [];
    // A claim's key begins with its year.
    const watch = client.watch
      .events('schedules/cron-once/2', { prefix: true })
      .subscribe(({ changes }) => claims.push(...changes.map(({ key }) => key)));
    await client.kv.get('x'); // the watch begins before the workers do
    const pair = [work(fixture), work(fixture)] as const;
    await Promise.all(pair.map((worker) => worker.until('locked', 10)));
    const runs = (): number => pair[0].count('cron-once') + pair[1].count('cron-once');
    await Promise.race(pair.map((worker) => worker.until('cron-once', 3)));
    await Promise.all(pair.map((worker) => worker.end('SIGTERM')));
    const stored = (await client.kv.range('schedules/cron-once/2', { prefix: true })).entries;
    watch.unsubscribe();
    expect(runs()).toBeGreaterThanOrEqual(3);
    expect(runs()).toBe(stored.length);
    expect(new Set(claims).size).toBe(claims.length);

    const held = pair
      .flatMap((worker) => worker.reports)
      .filter((report) => report.kind === 'locked')
      .sort((one, other) => one.from - other.from);
    for (const [index, report] of held.slice(1).entries()) {
      expect(report.from).toBeGreaterThanOrEqual(held[index]?.at ?? Infinity);
      expect(BigInt(report.token)).toBeGreaterThan(BigInt(held[index]?.token ?? ''));
    }
  });

  it('SIGTERM lets the work of the leader end, then resigns; a second one changes nothing', async () => {
    const fixture = await sharedMember(kind);
    const [leader, follower] = await leaderFirst([work(fixture), work(fixture)]);
    const next = follower.until('elected');
    const ended = leader.end('SIGTERM');
    await leader.until('told-to-stop');
    leader.signal('SIGTERM');
    expect(await ended).toBe('SIGTERM');
    const { at } = await next;
    const end = leader.reports.filter(({ kind }) => ['told-to-stop', 'led', 'deposed'].includes(kind));
    expect(end).toMatchObject([
      { kind: 'told-to-stop' },
      { kind: 'led', isHeld: true },
      { kind: 'deposed', how: 'resigned' },
    ]);
    expect(at).toBeGreaterThan(end[1]?.at ?? Infinity);
    expect(leader.output).not.toMatch(/error/i);
    // The ended process has left nothing in the store.
    const { entries } = await fixture.client().kv.range('elections/', { prefix: true });
    expect(entries).toHaveLength(1);
    const holders = await fixture.client().kv.range('locks/', { prefix: true });
    expect(holders.entries.length).toBeLessThanOrEqual(1);
  });
});
