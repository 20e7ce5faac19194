import { ClosedError, type ConclaveClient } from '@conclave/client';
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ok, QueueSubject, statusOf } from '../../compat/queue-subject.js';
import { conclaveProgram, hasProgram, type MemberProcess } from '../../members/member-process.js';
import { hasRelease, latestRelease, releasedProgram, releasesInCi } from '../../members/released-program.js';
import { runEtcdctl } from '../server/command.js';
import { listClients } from '../server/list-clients.js';
import { ClusterFixture } from './cluster-fixture.js';
import {
  centerOf,
  fillCenter,
  importFolder,
  readCenter,
  runConfig,
  subscribeWith,
} from './upgrade-center.js';

/** The first release. It knows no users and roles, and its command format is 1. */
const firstCommit = '452b565';
const secondCommit = '6c23ad2';
const isFull = process.env['CONCLAVE_FULL'] === '1';
const buildTimeoutMs = 1_200_000;

/** Puts one value after the other, and remembers which were acknowledged. */
class Traffic {
  private readonly acknowledged: string[] = [];
  private isStopped = false;
  private readonly done: Promise<void>;

  constructor(private readonly client: ConclaveClient) {
    this.done = this.run();
  }

  /** Returns the number of acknowledged puts that are missing, and of all. */
  async end(): Promise<{ readonly missing: number; readonly all: number }> {
    this.isStopped = true;
    await this.done;
    const found = new Set<string>();
    for await (const { key } of this.client.kv.stream('t/', { prefix: true })) found.add(key);
    const missing = this.acknowledged.filter((key) => !found.has(key)).length;
    return { missing, all: this.acknowledged.length };
  }

  private async run(): Promise<void> {
    for (let number = 0; !this.isStopped; number++) {
      const key = `t/${number}`;
      await this.client.kv.put(key, 'v').then(
        () => this.acknowledged.push(key),
        (error: unknown) => (this.isStopped ||= error instanceof ClosedError),
      );
    }
  }
}

let fixture: ClusterFixture;

afterEach(() => fixture.end());

/** The members are under load from this process, so it must not wait for etcdctl in one piece. */
async function etcdctl(at: MemberProcess, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await runEtcdctl(at.address, args);
  return `${stdout.toString('utf8')}${stderr}`.trim();
}

async function switchTo(program: string, members: readonly MemberProcess[]): Promise<void> {
  for (const member of members) {
    await member.stop();
    member.program = program;
    await member.start();
  }
}

async function join(name: string, program: string): Promise<MemberProcess> {
  const member = await fixture.cluster.prepareJoining(name);
  member.program = program;
  const [at] = fixture.members as [MemberProcess];
  const add = (): Promise<string> => etcdctl(at, 'member', 'add', name, `--peer-urls=${member.peerUrl}`);
  // Members must have been connected for some seconds before others may join.
  await expect.poll(add, { interval: 500, timeout: 30_000 }).toContain('added to cluster');
  await member.start();
  return member;
}

const canRun = (commit: string): boolean => hasRelease(commit) && hasProgram('etcdctl');

const loadedReleases: readonly string[] = isFull ? releasesInCi : [latestRelease];

it.runIf(loadedReleases.every(canRun)).each(loadedReleases)(
  'a cluster of %s is upgraded and rolled back member by member under load, and loses no write',
  async (commit) => {
    const previous = releasedProgram(commit);
    fixture = await ClusterFixture.start(3, {}, 'conclave', previous);
    const founders = [...fixture.members];
    const [one, two, three] = founders;
    expect(await etcdctl(one, 'role', 'add', 'before')).toBe('Role before created');
    const traffic = new Traffic(fixture.client(founders));

    // Each release sends a snapshot to a member of the other one.
    const late = await join('late', conclaveProgram);
    await switchTo(conclaveProgram, founders);
    expect(await etcdctl(two, 'role', 'add', 'during')).toBe('Role during created');
    const old = await join('old', previous);
    await switchTo(previous, [...founders, late]);

    const { missing, all } = await traffic.end();
    expect({ missing, isLoaded: all > 500 }).toEqual({ missing: 0, isLoaded: true });
    for (const member of [three, late, old])
      expect(await etcdctl(member, 'role', 'list')).toBe('before\nduring');
    const counts = fixture.members.map(
      async (member) =>
        (await fixture.client([member]).kv.range('t/', { prefix: true, countOnly: true })).count,
    );
    expect(new Set(await Promise.all(counts)).size).toBe(1);
  },
  600_000,
);

// production-upgrade.spec.ts covers the config center of the latest release.
describe.runIf(canRun(secondCommit))('a cluster of the second release', { timeout: 600_000 }, () => {
  let previous: string;

  beforeAll(() => {
    previous = releasedProgram(secondCommit);
  }, buildTimeoutMs);

  it('serves the Lock service at the first upgraded member', async () => {
    fixture = await ClusterFixture.start(3, {}, 'conclave', previous);
    const [one, two] = fixture.members;
    await switchTo(conclaveProgram, [one]);
    const [upgraded, old] = [new QueueSubject(one), new QueueSubject(two)];
    onTestFinished(() => [upgraded, old].forEach(({ client }) => client.close()));
    const held = await fixture.client([two]).locks.mutex('job').acquire();
    const cancellation = new AbortController();
    void upgraded.lock('locks/job', await old.grant(), cancellation.signal);
    const waiting = upgraded.lock('locks/job', 0n);
    await old.untilLength('locks/job', 3);
    cancellation.abort();
    await old.untilLength('locks/job', 2);
    await held.release();
    ok(await upgraded.unlock(ok(await waiting).key));
    expect(await old.entries('locks/job')).toEqual([]);
    expect(statusOf(await old.lock('locks/job', 0n))).toMatch(/^12: /);
  });

  it('keeps its config center through upgrade and rollback, and its SDK reads new releases', async () => {
    fixture = await ClusterFixture.start(3, {}, 'conclave', previous);
    const [one, two, three] = fixture.members;
    const center = centerOf(one);
    await one.waitForCenter();
    await fillCenter(center);
    const service = subscribeWith(secondCommit, fixture.cluster.urls, ['billing', 'flags', 'mail', 'hosts']);
    await expect.poll(() => service['billing']).toEqual({ region: 'eu', 'retry.max': 3 });
    const stored = await readCenter(center);

    // Responses of the new center may have additional fields.
    await switchTo(conclaveProgram, [one]);
    expect(await readCenter(center)).toMatchObject(stored);
    // In a mixed cluster, the old CLI releases the old draft through the new center.
    await runConfig(previous, one, 'release', 'shop/billing');
    await expect.poll(() => service['billing']).toEqual({ region: 'eu', 'retry.max': 4 });

    await switchTo(conclaveProgram, [two, three]);
    const config = (...args: string[]) => runConfig(conclaveProgram, one, ...args);
    const files = {
      'flags.json': '{ "beta": true }',
      'mail.properties': 'sender=商店\n',
      'hosts.yaml': 'primary: &host a\nbackup: *host\n',
    };
    await config('import', importFolder(files), '--create');
    await config('set', 'shop/billing', 'retry.max=5');
    await config('set', 'shop/mail', 'subject=say "a" # b');
    // Separate releases, because the previous version cannot roll back a group that contains a first release.
    await config('release', 'shop/billing');
    await config('release', 'shop/flags', 'shop/mail', 'shop/hosts');
    await expect
      .poll(() => service)
      .toEqual({
        billing: { region: 'eu', 'retry.max': 5 },
        flags: { beta: true },
        mail: { sender: '商店', subject: 'say "a" # b' },
        hosts: { primary: 'a', backup: 'a' },
      });
    await config('set', 'shop/flags', 'beta=false');
    const upgraded = await readCenter(center);

    await switchTo(previous, fixture.members);
    expect(upgraded).toMatchObject(await readCenter(center));
    await runConfig(previous, one, 'release', 'shop/flags');
    await expect.poll(() => service['flags']).toEqual({ beta: false });
    await runConfig(previous, one, 'rollback', 'shop/billing');
    await expect.poll(() => service['billing']).toEqual({ region: 'eu', 'retry.max': 4 });
  });
});

describe.runIf(isFull && canRun(firstCommit))('a cluster of the first release', () => {
  let first: string;

  beforeAll(() => {
    first = releasedProgram(firstCommit);
  }, buildTimeoutMs);

  it(
    'is upgraded member by member under load, and back, until it has its first user',
    { timeout: 300_000 },
    async () => {
      fixture = await ClusterFixture.start(3, {}, 'conclave', first);
      const founders = [...fixture.members];
      const traffic = new Traffic(fixture.client(founders));
      const [one, two, three] = founders as [MemberProcess, MemberProcess, MemberProcess];

      await switchTo(conclaveProgram, [one]);
      expect(await etcdctl(one, 'user', 'add', 'root:root')).toMatch(/upgrade or start first: m2 .*, m3 /);
      // The others do not know this question, and are not disturbed by it.
      const { clients, silent_members: silent } = await listClients(one.address);
      expect(silent).toEqual(['m2', 'm3']);
      expect(clients).toContainEqual(expect.objectContaining({ members: ['m1'], is_connected: true }));
      for (const { output } of [two, three]) expect(output).not.toMatch(/refused another member/);
      // Both releases send their state to a member of the other one.
      await join('late', conclaveProgram);
      await switchTo(conclaveProgram, [two, three]);
      const old = await join('old', first);
      expect(await etcdctl(one, 'role', 'add', 'app')).toMatch(/upgrade or start first: old /);
      await switchTo(first, founders);
      await switchTo(conclaveProgram, [...founders, old]);
      const { missing, all } = await traffic.end();
      expect({ missing, isLoaded: all > 500 }).toEqual({ missing: 0, isLoaded: true });

      expect(await etcdctl(one, 'role', 'add', 'app')).toBe('Role app created');
      await two.stop();
      two.program = first;
      expect(await two.startExpectingEnd()).not.toBe(0);
      expect(two.output).toMatch(/format 2.*[Ss]tart the version/);
      await switchTo(conclaveProgram, [two]);
      expect(await etcdctl(two, 'role', 'list')).toBe('app');
    },
  );
});
