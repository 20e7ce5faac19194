import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { runSnapshotCommand } from '../../../apps/server/src/restore/snapshot-command.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { Operator } from './operator.js';

interface Status {
  readonly id: string;
  readonly role: string;
  readonly error?: string;
}

const root = { CONCLAVE_TOKEN: 'root:secret' };
let cluster: MemberCluster;
let cli: Operator;

beforeAll(async () => {
  cluster = await MemberCluster.create('conclave', 2, { flags: ['--bcrypt-cost=4'] });
  await cluster.start();
  cli = new Operator(cluster.members[0].address, root);
  // The first user is rejected until all members are connected.
  await vi.waitFor(() => cli.run('user add root:secret'));
  for (const line of ['user grant-role root root', 'auth enable', 'put k v']) await cli.run(line);
});
afterAll(() => cluster.remove());

const roles = async (): Promise<string[]> =>
  (await cli.json<Status[]>('status --cluster')).map(({ role }) => role).sort();

it('reports on all members through one endpoint', async () => {
  expect(await roles()).toEqual(['follower', 'leader']);
  expect(await cli.text('endpoint status -w table')).toMatch(
    /^ENDPOINT +ID +ROLE .*\n127\S+ +[\da-f]+ .* 2 GiB .*\n$/,
  );
  expect(await cli.json('endpoint health --cluster')).toMatchObject([{ healthy: true }, { healthy: true }]);
  const [first, second] = await cli.json<{ hash: number }[]>('endpoint hashkv --cluster');
  expect(first.hash).toBeTypeOf('number');
  expect(second.hash).toBe(first.hash);
  expect(await cli.json('defrag --cluster')).toHaveLength(2);
});

it('transfers leadership from a member that is not among the endpoints', async () => {
  for (const name of ['m2', 'm2', 'm1']) {
    await cli.run(`move-leader ${name}`);
    await expect
      .poll(async () => (await cli.json<Status[]>('status'))[0].role)
      .toBe(name === 'm1' ? 'leader' : 'follower');
  }
  await expect(cli.run('move-leader m9')).rejects.toThrow(/^exit 2: no member has the ID or name 'm9'/);
});

it('saves a private snapshot that snapshot status accepts', async () => {
  const folder = join(cluster.members[0].directory, 'saved');
  const file = join(folder, 'a b.snapshot');
  mkdirSync(folder);
  writeFileSync(file, 'older', { mode: 0o644 });
  await expect(cli.run(['snapshot', 'save', file, '--user=root:wrong'])).rejects.toThrow('invalid username');
  expect(readFileSync(file, 'utf8')).toBe('older');
  await expect(cli.run(['snapshot', 'save', folder])).rejects.toThrow('must be a regular file');

  expect((await cli.run(['snapshot', 'save', file], { typed: [] })).stderr).toMatch(/saving \[[#-]+\] \d+%/);
  expect([readdirSync(folder), statSync(file).mode & 0o777]).toEqual([['a b.snapshot'], 0o600]);
  let report = '';
  const output = { write: (text: string) => Boolean((report += text)) };
  const environment = { stdout: output, stderr: { write: () => true }, now: Date.now };
  expect(await runSnapshotCommand(['status', file, '--output=json'], environment)).toBe(0);
  expect((JSON.parse(report) as { revision: unknown }).revision).toBe('2');
});

it('adds, promotes, updates and removes a member', async () => {
  const joining = await cluster.prepareJoining('m3');
  await expect
    .poll(() => cli.text(`member add m3 --learner --peer-urls=${joining.peerUrl}`))
    .toContain(`m3=${joining.peerUrl}`);
  const listed = await cli.json<{ id: string; isLearner: boolean }[]>('member list');
  const id = listed.find(({ isLearner }) => isLearner)?.id;
  expect(await cli.text('member list')).toMatch(new RegExp(`${id} +unstarted +learner`));
  await expect(cli.run(`member promote ${id}`)).rejects.toThrow('wait until it has caught up');
  await expect(cli.run('member promote m3')).rejects.toThrow(`start it, or use its ID (${id})`);
  await expect(cli.run(`member add m3 --learner --peer-urls=${joining.peerUrl}`)).rejects.toThrow(
    'start or remove that member',
  );
  await joining.start();
  await expect.poll(roles).toEqual(['follower', 'leader', 'learner']);
  await cli.run('endpoint health --cluster');
  await expect.poll(() => cli.text('member promote m3')).toBe(`member ${id} promoted\n`);

  await joining.stop();
  const health = cli.start('endpoint health --cluster --output=json');
  expect(await health.exitCode).toBe(1);
  expect((JSON.parse(health.stdout.toString()) as Status[]).filter(({ error }) => error)).toMatchObject([
    { endpoint: joining.url },
  ]);
  expect((await cli.run('alarm recover')).stderr).toContain(`skipped ${joining.url}`);
  const moved = joining.peerUrl.replace('127.0.0.1', 'localhost');
  await cli.run(`member update m3 --peer-urls=${moved}`);
  expect(await cli.text('member list')).toContain(moved);
  await expect.poll(() => cli.text(`member remove ${id}`)).toBe(`member ${id} removed\n`);
  expect(await cli.json('member list')).toHaveLength(2);
});

it('confirms the removal of the leader, even when it is the only endpoint', async () => {
  await cli.run('move-leader m1');
  await expect.poll(() => cli.text('member remove m1')).toContain('removed');
  expect(await new Operator(cluster.members[1].address, root).json('member list')).toMatchObject([
    { name: 'm2' },
  ]);
});

it('keeps the last voter serving until a second one runs, also across a crash', async () => {
  const voter = cluster.members[1];
  const operator = new Operator(voter.address, root);
  const joining = await cluster.prepareJoining('m4');
  const line = `member add m4 --peer-urls=${joining.peerUrl}`;
  await expect(new Operator(voter.address).run(line)).rejects.toThrow('authentication required');
  const added = await operator.run(`${line} -w=json`);
  expect(JSON.parse(added.stdout.toString())).toMatchObject({ isLearner: false, promotionPending: true });
  expect(added.stderr).toMatch(/^the cluster has one voter, .* promoted automatically .*\n$/);

  await cluster.members[0].stop('SIGKILL');
  await voter.stop('SIGKILL');
  await voter.start();
  await operator.run('put k alone');
  await joining.start();
  expect(await operator.json('member list')).toMatchObject([{ isLearner: false }, { isLearner: false }]);
});
