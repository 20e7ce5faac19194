import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';

/** What a release reported about its restored member. */
export interface VoterRecord {
  readonly formerPeerUrl: string;
}

/** Nothing can listen on port 0, so a member that opens the archive connects to no other server. */
export const learnerUrl = 'http://127.0.0.1:0';

/** Runs the CLI of the member's own build against it. */
export function runCli({ program, address }: MemberProcess, ...words: readonly string[]): void {
  execFileSync(process.execPath, [program, ...words, `--endpoints=${address}`]);
}

/** Copies the state after a crash, in which the end of the log is not in the store. */
export function copyRunning(member: MemberProcess, folder: string): void {
  process.kill(member.pid, 'SIGSTOP');
  execFileSync('cp', ['-a', '--sparse=always', member.dataDirectory, folder]);
}

/** Fills a folder with the data of a restored member, whose second voter has not started. */
export async function recordVoter(program: string, folder: string): Promise<VoterRecord> {
  const former = await MemberProcess.create('conclave');
  const voter = await MemberProcess.create('conclave', { flags: ['--restore-grace=0s'] });
  try {
    former.program = voter.program = program;
    await former.start();
    runCli(former, 'put', 'greeting', 'hello');
    const backup = join(former.directory, 'backup.db');
    runCli(former, 'snapshot', 'save', backup);
    await former.stop();

    await restoreMember(voter, backup);
    await voter.start();
    runCli(voter, 'member', 'add', 'b', `--peer-urls=${learnerUrl}`);
    copyRunning(voter, folder);
    return { formerPeerUrl: former.peerUrl };
  } finally {
    await Promise.all([former.remove(), voter.remove()]);
  }
}
