import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { MemberProcess } from '../../members/member-process.js';
import { h1load } from '../h2load.js';
import { ratioRowTable } from '../ratio-row.js';
import { alternate } from '../rounds.js';

const connections = 32;
const warmUpSeconds = 1.5;

/** Compares a Fastify server whose requests the SDK counts with the same server without the SDK. */
export async function measureCounting(effort: {
  readonly rounds: number;
  readonly seconds: number;
}): Promise<string> {
  const member = await MemberProcess.create('conclave');
  try {
    await member.start();
    const { counted, bare } = await alternate('requests/s', ['counted', 'bare'], effort.rounds, (side) =>
      throughputOf(side === 'counted' ? [member.url] : [], effort.seconds),
    );
    const dividend = { name: 'with the SDK', figures: counted };
    const divisor = { name: 'without', figures: bare };
    return ratioRowTable([{ name: 'Fastify requests', unit: '/s', dividend, divisor, atLeast: 0.95 }]);
  } finally {
    await member.remove();
  }
}

/** Each round has a new process, because two processes of the same program can differ by several percent. */
async function throughputOf(args: readonly string[], seconds: number): Promise<number> {
  const server: ChildProcess = fork(join(import.meta.dirname, 'counted-server.js'), args);
  try {
    const [address] = (await once(server, 'message', { signal: AbortSignal.timeout(30_000) })) as [string];
    await h1load(`${address}/orders/1`, connections, warmUpSeconds);
    const { requestsPerSecond, failed } = await h1load(`${address}/orders/1`, connections, seconds);
    if (failed > 0) throw new Error(`${failed} requests failed`);
    return requestsPerSecond;
  } finally {
    server.kill();
  }
}
