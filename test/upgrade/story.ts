import { beforeAll, describe, expect, onTestFinished } from 'vitest';
import { ClusterFixture } from '../e2e/cluster/cluster-fixture.js';
import { runEtcdctl } from '../e2e/server/command.js';
import {
  conclaveProgram,
  hasProgram,
  type MemberKind,
  type MemberProcess,
} from '../members/member-process.js';
import { hasRelease, releasedProgram } from '../members/released-program.js';

const buildTimeoutMs = 1_200_000;

export const storeKinds: readonly MemberKind[] = hasProgram('etcd') ? ['conclave', 'etcd'] : ['conclave'];

/** Declares the tests of a release, and builds it before them. */
export function story(commit: string, declare: () => void): void {
  describe.runIf(hasRelease(commit) && hasProgram('etcdctl'))(
    `release ${commit}`,
    { timeout: 600_000 },
    () => {
      beforeAll(() => void releasedProgram(commit), buildTimeoutMs);
      declare();
    },
  );
}

export const directions = ['an upgrade', 'a downgrade'] as const;

/** The executables before and after a switch between a release and the current build. */
export function programsOf(
  commit: string,
  direction: (typeof directions)[number],
): readonly [from: string, to: string] {
  const released = releasedProgram(commit);
  return direction === 'an upgrade' ? [released, conclaveProgram] : [conclaveProgram, released];
}

/** Starts three members of a release for the current test. */
export async function startCluster(commit: string): Promise<ClusterFixture> {
  const fixture = await ClusterFixture.start(3, {}, 'conclave', releasedProgram(commit));
  onTestFinished(() => fixture.end());
  return fixture;
}

/** Restarts the members one at a time with another executable. */
export async function switchTo(program: string, members: readonly MemberProcess[]): Promise<void> {
  for (const member of members) {
    await member.stop();
    member.program = program;
    await member.start();
  }
}

export async function switchWithCenter(
  program: string,
  members: readonly MemberProcess[],
  send?: typeof fetch,
): Promise<void> {
  for (const member of members) {
    await switchTo(program, [member]);
    await member.waitForCenter(send);
  }
}

export async function etcdctl(at: MemberProcess, ...args: string[]): Promise<string> {
  const { stdout, stderr } = await runEtcdctl(at.address, args);
  return `${stdout.toString('utf8')}${stderr}`.trim();
}

export async function addMember(
  fixture: ClusterFixture,
  name: string,
  program: string,
): Promise<MemberProcess> {
  const member = await fixture.cluster.prepareJoining(name);
  member.program = program;
  const [at] = fixture.members as [MemberProcess];
  const add = (): Promise<string> => etcdctl(at, 'member', 'add', name, `--peer-urls=${member.peerUrl}`);
  // Members must have been connected for some seconds before others may join.
  await expect.poll(add, { interval: 500, timeout: 30_000 }).toContain('added to cluster');
  await member.start();
  return member;
}

/** The peer API also responds without a quorum. */
export async function countVoters({ peerUrl }: MemberProcess): Promise<number> {
  const members = (await (await fetch(`${peerUrl}/members`)).json()) as { isLearner?: boolean }[];
  return members.filter(({ isLearner }) => isLearner !== true).length;
}
