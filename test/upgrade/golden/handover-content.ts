import { copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { password } from '../../e2e/cluster/upgrade-center.js';
import { type MemberProcess } from '../../members/member-process.js';
import { latestRelease, loadReleasedSdk } from '../../members/released-program.js';

/** What a release reported about the lock of its claim file. */
export interface ClaimRecord {
  readonly clusterId: string;
  readonly leaseId: string;
  readonly key: string;
  readonly token: string;
}

/** Copies the file with which other processes can release a lock after its holder was killed. */
export async function recordClaim({ address }: MemberProcess, file: string): Promise<ClaimRecord> {
  const auth = { username: 'root', password };
  await using client = loadReleasedSdk(latestRelease).createClient({ endpoints: [address], auth });
  const held = await client.locks.mutex('handed-over', { releaseOnExit: 'always' }).acquire();
  const folder = `/dev/shm/conclave-handover-${process.geteuid!()}`;
  const [claim] = readdirSync(folder)
    .map((name) => join(folder, name))
    .filter((path) => path.endsWith('.claim') && readFileSync(path, 'utf8').includes(held.key));
  copyFileSync(claim, file);
  const { clusterId, token } = held.fence();
  const leaseId = (await client.kv.get(held.key))!.lease;
  return { clusterId: String(clusterId), leaseId: String(leaseId), key: held.key, token: String(token) };
}
