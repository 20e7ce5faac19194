import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@conclave/client';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { shellLines } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { freePorts, MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { Operator } from '../cli/operator.js';

const samples = await useSamples('maintenance-members');

// One story, which follows the manual's runbooks. Only an unchanged leader can prove a loss, so elections are slow.
const flags = ['--center=off', '--restore-grace=0s', '--election-timeout=3000'];
const created: MemberProcess[] = [];
let backup: string;
let leader: MemberProcess;
let b: MemberProcess;
let c: MemberProcess;

/** The same member and data directory, with other settings. */
async function reconfigured(
  member: MemberProcess,
  peerPort: number,
  ...more: string[]
): Promise<MemberProcess> {
  const { name, clientPort, directory } = member;
  const own = `${name}=http://127.0.0.1:${peerPort}`;
  const initialCluster = name === leader.name ? own : `${own},${leader.name}=${leader.peerUrl}`;
  const place = { name, clientPort, peerPort, initialCluster, state: 'existing' as const };
  const changed = await MemberProcess.create('conclave', { flags: [...flags, ...more], place, directory });
  created.push(changed);
  return changed;
}

/** Runs the sample that has this text, with `member` in the place of b. A comment stands for its start or its stop. */
async function follow(text: string, member: MemberProcess, running?: MemberProcess): Promise<void> {
  for (const line of shellLines(samples.take(text).code)) {
    const command = line
      .replace(/^conclave | +#.*/g, '')
      .replace(/ b( |$)/, ` ${member.name}$1`)
      .replace(/https:\S+/, member.peerUrl);
    if (line.startsWith('# stop')) await running?.stop();
    else if (line.startsWith('# start')) await member.start();
    else if (line.startsWith('mv ')) renameSync(member.dataDirectory, `${member.dataDirectory}.old`);
    // The cluster rejects changes until its voters have been connected for a while.
    else await vi.waitFor(() => new Operator(leader.url).run(command), { interval: 500 });
  }
}

async function expectKeyOn({ url }: MemberProcess): Promise<void> {
  await using client = createClient({ endpoints: [url] });
  await expect.poll(async () => (await client.kv.get('later'))?.text).toBe('kept');
}

beforeAll(async () => {
  const source = await MemberProcess.create('conclave', { flags });
  const cluster = await MemberCluster.create('conclave', 3, { flags });
  created.push(source, ...cluster.members);
  backup = join(source.directory, 'backup.db');
  await source.start();
  await new Operator(source.url).run(`snapshot save ${backup}`);
  await source.stop();
  await Promise.all(cluster.members.map((member) => restoreMember(member, backup)));
  await cluster.start();
  [leader, b, c] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  await new Operator(leader.url).run(`move-leader ${leader.name}`);
  await new Operator(leader.url).run('put later kept');
});

afterAll(async () => {
  await Promise.all(created.map((member) => member.stop('SIGKILL')));
  for (const member of created) await member.remove();
});

it('stops a member on which the backup is restored a second time, until it is replaced', async () => {
  // A write through b returns after b has acknowledged the earlier entries to this leader.
  for (const key of ['first', 'second']) await new Operator(b.url).run(`put ${key} value`);
  await b.stop('SIGKILL');
  rmSync(b.dataDirectory, { recursive: true });
  await restoreMember(b, backup);
  for (const stage of ['cannot continue', 'cannot start']) {
    expect(await b.startExpectingEnd()).toBe(1);
    expect(b.output).toMatch(/older than what it has acknowledged.*conclave member remove/);
    expect(b.output).toContain(stage);
    expect(b.output).toContain(`recorded in ${b.dataDirectory}/member/quarantine,`);
    expect(b.output).not.toContain('"stack"');
  }
  b = await reconfigured(b, b.peerPort);
  await follow('member remove', b);
  await expectKeyOn(b);
});

it('moves a member, and protects a running voter that the quorum needs', async () => {
  const [port] = await freePorts(1);
  const moved = await reconfigured(c, port);
  const operator = new Operator(leader.url);
  await c.stop();
  await expect(operator.run(`member update ${b.name} --peer-urls=${moved.peerUrl}`)).rejects.toThrow(
    /exit 1: .*the quorum needs member/,
  );
  await operator.run(`member update ${b.name} --peer-urls=${b.peerUrl.replace('127.0.0.1', 'localhost')}`);
  await follow('member update', moved, c);
  c = moved;
  await expectKeyOn(c);
});

it('warns a member whose URL was mistyped in an update while it was stopped', async () => {
  const [unused] = await freePorts(1);
  const mistyped = `http://127.0.0.1:${unused}`;
  const operator = new Operator(leader.url);
  await c.stop();
  await operator.run(`member update ${c.name} --peer-urls=${mistyped}`);
  const starting = c.start();
  await expect.poll(() => c.output).toContain(`this member is registered at ${mistyped}`);
  await operator.run(`member update ${c.name} --peer-urls=${c.peerUrl}`);
  await starting;
  await expectKeyOn(c);
});

it('lets --force update a voter that the quorum needs', async () => {
  await c.stop();
  const [unused] = await freePorts(1);
  await new Operator(leader.url).run(
    `member update ${b.name} --peer-urls=http://127.0.0.1:${unused} --force`,
  );
});

it('warns a member that has moved without an update, and recovers it at its new address', async () => {
  await Promise.all([leader, b].map((member) => member.stop('SIGKILL')));
  const [port] = await freePorts(1);
  const moved = await reconfigured(leader, port);
  void moved.startExpectingEnd();
  await expect.poll(() => moved.output).toContain(`this member is registered at ${leader.peerUrl}`);
  await moved.stop('SIGKILL');
  const recovered = await reconfigured(leader, port, `--recover-member=${leader.name}`);
  await recovered.start();
  expect(await new Operator(recovered.url).json('member list')).toMatchObject([
    { peerUrls: [recovered.peerUrl] },
  ]);
  await expectKeyOn(recovered);
});
