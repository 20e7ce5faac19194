import { type LeaderInfo, type Leadership } from '@conclave/client';
import { spawn } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { filter, firstValueFrom, ReplaySubject } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RunningEtcdctl } from '../../../members/etcdctl.js';
import { type Fixture } from '../../../members/member-fixture.js';
import { hasEtcdctl, targets } from '../../../members/targets.js';
import { shareMembers } from '../test-members.js';

const sharedMember = shareMembers();

function running(address: string, ...args: string[]): RunningEtcdctl {
  const command = new RunningEtcdctl(address, ...args);
  onTestFinished(() => command.stop('SIGKILL'));
  return command;
}

/** Runs `etcdctl lock` around a command that records its beginning and end. Resolves when it has ended. */
function lockedCommand(address: string, name: string, file: string): Promise<number | null> {
  const script = `echo begin ${name} >> ${file}; echo end ${name} >> ${file}`;
  const child = spawn('etcdctl', [`--endpoints=${address}`, 'lock', 'job', '--', 'sh', '-c', script], {
    env: { ...process.env, ETCDCTL_API: '3' },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  return new Promise((resolve) => child.once('exit', resolve));
}

/** Emits the values under a prefix, now and after each change. */
function valuesUnder(fixture: Fixture, prefix: string): ReplaySubject<string[]> {
  const values = new ReplaySubject<string[]>(1);
  const view$ = fixture.client().watch.state(prefix);
  view$.subscribe((view) =>
    values.next([...view.entries.values()].map(({ value }) => Buffer.from(value).toString())),
  );
  return values;
}

describe.runIf(hasEtcdctl).each(targets)('contending with etcdctl on %s', (kind) => {
  it('stands in one queue with `etcdctl lock`, both ways', async () => {
    const fixture = await sharedMember(kind);
    const mutex = fixture.client().locks.mutex('job', { raw: true });
    const theirs = running(fixture.address, 'lock', 'job');
    const [theirKey] = await theirs.lines(1);
    expect(theirKey).toMatch(/^job\/[0-9a-f]+$/);
    expect(await mutex.tryAcquire()).toBeNull();
    let queued: (ahead: number) => void = () => undefined;
    const isQueued = new Promise<number>((resolve) => (queued = resolve));
    const acquiring = mutex.acquire({ onQueued: (ahead) => queued(ahead) });
    expect(await isQueued).toBe(1);
    await theirs.stop();
    const ours = await acquiring;
    expect(ours.isHeld()).toBe(true);

    const next = running(fixture.address, 'lock', 'job');
    await expect.poll(() => mutex.queue()).toHaveLength(2);
    expect(next.output).toBe('');
    await ours.release();
    expect((await next.lines(1))[0]).not.toBe(ours.key);
  });

  it('gives one lock to one at a time, theirs and ours', async () => {
    const fixture = await sharedMember(kind);
    const folder = mkdtempSync(join(tmpdir(), 'contention-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const file = join(folder, 'turns');
    const rounds = process.env['CONCLAVE_FULL'] === '1' ? 8 : 4;
    // From this moment on, a client of ours always holds the lock or waits in front of etcdctl.
    let beginTheirs: () => void = () => undefined;
    const oursBegan = new Promise<void>((resolve) => (beginTheirs = resolve));
    const theirs = Array.from({ length: 3 }, async (_, who) => {
      await oursBegan;
      for (let round = 0; round < rounds; round += 1) {
        expect(await lockedCommand(fixture.address, `etcdctl-${who}-${round}`, file)).toBe(0);
      }
    });
    let theirsEnded = false;
    const allTheirs = Promise.all(theirs).finally(() => (theirsEnded = true));
    const ours = Array.from({ length: 3 }, async (_, who) => {
      const client = fixture.client();
      for (let round = 0; round < rounds || !theirsEnded; round += 1) {
        await client.locks.mutex('job', { raw: true }).run(async (handle) => {
          appendFileSync(file, `begin ours-${who}-${round}\n`);
          beginTheirs();
          // The lock is held for two round trips, so that an overlap would be noticed.
          await handle.verify();
          await handle.verify();
          appendFileSync(file, `end ours-${who}-${round}\n`);
        });
      }
    });
    await Promise.all([allTheirs, ...ours]);
    const lines = readFileSync(file, 'utf8').trim().split('\n');
    const turns = lines.filter((line) => line.startsWith('begin')).map((line) => line.slice(6));
    expect(lines).toEqual(turns.flatMap((turn) => [`begin ${turn}`, `end ${turn}`]));
    expect(turns.filter((turn) => turn.startsWith('etcdctl'))).toHaveLength(3 * rounds);
    // Both kinds of clients stood in the same queue: neither was finished before the other one began.
    const kinds = turns.map((turn) => turn.startsWith('etcdctl'));
    const changes = kinds.filter((isTheirs, at) => at > 0 && isTheirs !== kinds[at - 1]).length;
    expect(changes).toBeGreaterThan(3);
  });

  it('stands in one queue with `etcdctl elect`, both ways', async () => {
    const fixture = await sharedMember(kind);
    const election = fixture.client().elections.election('boss', { raw: true });
    const theirs = running(fixture.address, 'elect', 'boss', 'theirs');
    await theirs.lines(2);
    expect((await election.leader())?.text).toBe('theirs');
    const leaders = new ReplaySubject<LeaderInfo | null>();
    election.observe().subscribe(leaders);
    const campaign = election.campaign({ value: 'ours' });
    await theirs.stop();
    const leadership = await campaign;
    await firstValueFrom(leaders.pipe(filter((leader) => leader?.text === 'ours')));
    expect((await election.leader())?.term).toBe(leadership.term);

    const listener = running(fixture.address, 'elect', '--listen', 'boss');
    expect((await listener.lines(2)).slice(0, 2)).toEqual([leadership.key, 'ours']);
    await leadership.proclaim('ours, again');
    expect((await listener.lines(4)).slice(2, 4)).toEqual([leadership.key, 'ours, again']);
    const next = running(fixture.address, 'elect', 'boss', 'next');
    await leadership.resign();
    expect(await leadership.done).toBe('resigned');
    expect((await next.lines(2))[1]).toBe('next');
  });

  it('elects in the order of asking, one at a time, theirs and ours in turn', async () => {
    const fixture = await sharedMember(kind);
    const election = fixture.client().elections.election('boss', { raw: true });
    const candidates = valuesUnder(fixture, 'boss/');
    const queued = (value: string): Promise<unknown> =>
      firstValueFrom(candidates.pipe(filter((values) => values.includes(value))));
    const theirs: RunningEtcdctl[] = [];
    const ours: Promise<Leadership>[] = [];
    const elected = { theirs: 0, ours: 0 };
    for (let round = 0; round < 4; round += 1) {
      const command = running(fixture.address, 'elect', 'boss', `theirs ${round}`);
      theirs.push(command);
      await queued(`theirs ${round}`);
      const campaign = fixture
        .client()
        .elections.election('boss', { raw: true })
        .campaign({
          value: `ours ${round}`,
        });
      ours.push(campaign.finally(() => (elected.ours += 1)));
      await queued(`ours ${round}`);
    }
    for (let round = 0; round < 4; round += 1) {
      const command = theirs[round]!;
      expect((await command.lines(2))[1]).toBe(`theirs ${round}`);
      elected.theirs += 1;
      expect((await election.leader())?.text).toBe(`theirs ${round}`);
      expect(elected).toEqual({ theirs: round + 1, ours: round });
      expect(theirs.slice(round + 1).map(({ output }) => output)).toEqual(
        theirs.slice(round + 1).map(() => ''),
      );
      await command.stop();
      const leadership = await ours[round]!;
      expect((await election.leader())?.term).toBe(leadership.term);
      await leadership.verify();
      expect(theirs.slice(round + 1).map(({ output }) => output)).toEqual(
        theirs.slice(round + 1).map(() => ''),
      );
      await leadership.resign();
    }
    expect(await election.leader()).toBeNull();
  });
});
