// The files of members after a forced recovery, and after the return to an outdated disk.
import { execFileSync } from 'node:child_process';
import { copyFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@conclave/client';
import { MemberCluster } from '../../members/member-cluster.js';
import { MemberProcess } from '../../members/member-process.js';
import { copyRunning, learnerUrl, runCli } from './voter-content.js';

/** What a release reported about its recovered member. */
export interface SurvivorRecord {
  /** The IDs of the members that recoveries have removed. */
  readonly excluded: readonly string[];
}

/** Fills a folder with the data of a member after two forced recoveries. The second is only in its log. */
export async function recordSurvivor(program: string, folder: string): Promise<SurvivorRecord> {
  const survivor = await MemberProcess.create('conclave');
  const excluded: string[] = [];
  try {
    survivor.program = program;
    await survivor.start();
    runCli(survivor, 'put', 'greeting', 'hello');
    for (const name of ['b', 'c']) {
      runCli(survivor, 'member', 'add', name, `--peer-urls=${learnerUrl}`, '--learner');
      excluded.push(await learnerIdAt(survivor));
      // A member acts on the setting once, until it has started without it.
      for (const environment of [{}, { CONCLAVE_RECOVER_MEMBER: survivor.name }]) {
        await survivor.stop();
        survivor.environment = environment;
        await survivor.start();
      }
    }
    copyRunning(survivor, folder);
    return { excluded };
  } finally {
    await survivor.remove();
  }
}

async function learnerIdAt({ address }: MemberProcess): Promise<string> {
  await using client = createClient({ endpoints: [address] });
  const [learner] = (await client.cluster.members()).filter(({ isLearner }) => isLearner);
  return String(learner.id);
}

/** Copies only the file `quarantine` into the folder, because the rest of that directory names other members. */
export async function recordQuarantine(program: string, folder: string): Promise<void> {
  // Only an unchanged leader can prove a loss, so elections are slow.
  const cluster = await MemberCluster.create('conclave', 3, { flags: ['--election-timeout=5000'] });
  try {
    for (const member of cluster.members) member.program = program;
    await cluster.start();
    const [leader, follower] = cluster.members;
    runCli(leader, 'move-leader', leader.name);
    await follower.stop();
    const outdated = join(follower.directory, 'outdated');
    execFileSync('cp', ['-a', '--sparse=always', follower.dataDirectory, outdated]);
    await follower.start();
    // A write through the follower returns after it has acknowledged the earlier entries.
    for (const key of ['first', 'second']) runCli(follower, 'put', key, 'value');
    await follower.stop('SIGKILL');
    rmSync(follower.dataDirectory, { recursive: true });
    renameSync(outdated, follower.dataDirectory);
    await follower.startExpectingEnd();
    copyFileSync(join(follower.dataDirectory, 'member/quarantine'), join(folder, 'quarantine'));
  } finally {
    await cluster.remove();
  }
}
