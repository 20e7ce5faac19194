import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { conclaveProgram, type MemberProcess } from './member-process.js';

export interface SnapshotStatus {
  readonly revision: number;
  readonly totalKey: number;
  readonly takenAt: string | null;
  readonly clusterId: string | null;
}

async function snapshot(program: string, ...args: string[]): Promise<unknown> {
  const { stdout } = await promisify(execFile)(process.execPath, [program, 'snapshot', ...args, '--json']);
  return JSON.parse(stdout);
}

export async function snapshotStatus(file: string): Promise<SnapshotStatus> {
  const status = (await snapshot(conclaveProgram, 'status', file)) as Omit<SnapshotStatus, 'revision'> & {
    revision: string;
  };
  return { ...status, revision: Number(status.revision) };
}

/** Runs `conclave snapshot restore` for a stopped member, with that member's executable. */
export async function restoreMember(member: MemberProcess, file: string, ...flags: string[]): Promise<void> {
  await snapshot(member.program, 'restore', file, ...member.identityFlags, ...flags);
}
