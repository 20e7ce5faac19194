import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb } from '@conclave/protocol';
import { conclaveProgram, etcdProgram, type MemberKind, MemberProcess } from '../members/member-process.js';
import { KeyLoad, keyOf } from './key-load.js';
import { table, thousands } from './report.js';
import { median } from './rounds.js';

const megabytesMax = 512;
/** Makes a Node.js process print its peak resident memory in kilobytes when it exits. */
const reportPeak = `data:text/javascript,process.on('exit',()=>console.error('peak',process.resourceUsage().maxRSS))`;

interface Figures {
  readonly ms: number;
  /** The higher peak of the restore command and the member. For etcd only the member's is known. */
  readonly megabytes: number;
}

/** Compares the time from `snapshot restore` to the first read with etcd's, at a tenth of `keys` and at `keys`. */
export async function measureRestore(keys: number, rounds: number): Promise<string> {
  const flags = ['--quota-backend-bytes=8589934592'];
  const ours = await MemberProcess.create('conclave', { flags });
  const etcd = await MemberProcess.create('etcd', { flags });
  const rows: string[][] = [];
  try {
    let filled = 0;
    for (const size of [keys / 10, keys]) {
      const figures = new Map([ours, etcd].map((member) => [member, [] as Figures[]]));
      for (const member of figures.keys()) await fillAndSave(member, filled, size);
      filled = size;
      for (let round = 0; round < rounds; round++)
        for (const [member, found] of figures) found.push(await restoreAndRead(member, size));
      rows.push(row(size, statSync(fileOf(ours)).size, figures.get(ours) ?? [], figures.get(etcd) ?? []));
    }
  } finally {
    await Promise.all([ours.remove(), etcd.remove()]);
  }
  return table(
    ['keys', 'file MB', 'restore to first read, ms', 'etcd, ms', 'faster', 'peak MB', 'at most'],
    rows,
  );
}

function row(keys: number, bytes: number, ours: readonly Figures[], etcd: readonly Figures[]): string[] {
  const [ms, etcdMs] = [ours, etcd].map((figures) => median(figures.map((each) => each.ms)));
  const peak = Math.max(...ours.map(({ megabytes }) => megabytes));
  const verdict = (isMet: boolean): string => (isMet ? 'met' : 'MISSED');
  return [
    ...[keys, bytes / 1e6, ms, etcdMs].map(thousands),
    verdict(ms < etcdMs),
    thousands(peak),
    `${megabytesMax} ${verdict(peak < megabytesMax)}`,
  ];
}

const fileOf = ({ directory }: MemberProcess): string => join(directory, 'snapshot.db');

async function run(command: string, ...args: string[]): Promise<string> {
  const { stderr } = await promisify(execFile)(command, args, { env: { ...process.env, ETCDCTL_API: '3' } });
  return stderr;
}

async function fillAndSave(member: MemberProcess, from: number, to: number): Promise<void> {
  process.stderr.write(`  filling ${member.kind} to ${thousands(to)} keys\n`);
  await member.start();
  const load = new KeyLoad(member, 4);
  await load.fill(from, to, () => undefined);
  await load.close();
  await run('etcdctl', `--endpoints=${member.address}`, 'snapshot', 'save', fileOf(member));
  await member.stop('SIGKILL');
}

/** etcd 3.4 restores with etcdctl. Later versions have etcdutl next to the server. */
function restoreCommand(kind: MemberKind): [string, ...string[]] {
  const etcdutl = join(dirname(etcdProgram.path), 'etcdutl');
  if (kind === 'etcd') return [existsSync(etcdutl) ? etcdutl : 'etcdctl', 'snapshot', 'restore'];
  return [process.execPath, '--import', reportPeak, conclaveProgram, 'snapshot', 'restore', '--exact'];
}

async function restoreAndRead(member: MemberProcess, keys: number): Promise<Figures> {
  const { RangeRequest, RangeResponse } = etcdserverpb;
  const request = RangeRequest.encode(RangeRequest.fromPartial({ key: keyOf(keys - 1) })).finish();
  rmSync(member.dataDirectory, { recursive: true });
  const began = performance.now();
  const output = await run(...restoreCommand(member.kind), fileOf(member), ...member.identityFlags);
  await member.start();
  const channel = new GrpcChannel({ target: { host: member.host, port: member.clientPort } });
  const response = await channel.unary('/etcdserverpb.KV/Range', request);
  const ms = performance.now() - began;
  if (RangeResponse.decode(response.message).count !== 1n)
    throw new Error(`${member.kind} lost a key in the restore`);
  const status = readFileSync(`/proc/${member.pid}/status`, 'utf8');
  const peaks = [...`${output}\n${status}`.matchAll(/^(?:peak|VmHWM:)\s+(\d+)/gm)].map((found) =>
    Number(found[1]),
  );
  await channel.close();
  await member.stop('SIGKILL');
  return { ms, megabytes: (Math.max(...peaks) * 1024) / 1e6 };
}
