import { type ConclaveClient, createClient } from '@conclave/client';
import { type MemberProcess } from '../../members/member-process.js';
import { type Limit } from '../cluster/limit.js';
import { type Security } from '../latency/stage.js';
import { MixTarget } from '../mix/mix-target.js';
import { thousands } from '../report.js';
import { liveMemoryOf, probeOption } from './live-memory.js';

const rangeCacheMiB = 64;

/** The growth of a member's heap with the number of lock names. The second use of a name fills the range cache. */
export async function measureLockNames(names: number, security: Security): Promise<Limit[]> {
  const target = await MixTarget.start('conclave', { ...security, members: 1 }, [probeOption]);
  const [member] = target.cluster.members;
  let client: ConclaveClient | undefined;
  try {
    if (security.asUser) await target.logIn();
    // Loads the HTTP application, which would otherwise count as growth.
    await target.finishStart();
    client = createClient(target.clientOptions);
    const before = await liveHeapMiB(member);
    const limits: Limit[] = [];
    for (const uses of ['once', 'twice']) {
      await lockEach(client, names);
      const after = await liveHeapMiB(member);
      limits.push({
        name: `heap growth after ${thousands(names)} lock names, each used ${uses}`,
        unit: 'MiB',
        value: after - before,
        atMost: rangeCacheMiB,
        note: `whole heap ${after.toFixed(0)} MiB`,
      });
    }
    return limits;
  } finally {
    await client?.close();
    await target.remove();
  }
}

async function lockEach({ locks }: ConclaveClient, names: number): Promise<void> {
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < names) await (await locks.mutex(`invoice/${next++}`).acquire()).release();
  };
  await Promise.all(Array.from({ length: 100 }, caller));
}

async function liveHeapMiB({ pid }: MemberProcess): Promise<number> {
  return (await liveMemoryOf(pid)).heapUsed / 2 ** 20;
}
