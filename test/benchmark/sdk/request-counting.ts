import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { MemberProcess } from '../../members/member-process.js';
import { h1load } from '../h2load.js';
import { ratioRowTable } from '../ratio-row.js';

interface Usage {
  readonly requests: number;
  readonly cpuMicros: number;
}

const connections = 32;
const requestsPerTurn = 2_000;
/** A time would not do, because on a busy machine the compiler's work would reach into the measurement. */
const warmUpTurns = 25;

/** Compares the CPU time per request of a Nest application with and without Conclave. */
export async function measureCounting(effort: {
  readonly rounds: number;
  readonly seconds: number;
}): Promise<string> {
  const member = await MemberProcess.create('conclave');
  try {
    await member.start();
    const dividend = { name: 'with Conclave', figures: [] as number[] };
    const divisor = { name: 'without', figures: [] as number[] };
    const sides = [dividend, divisor];
    for (let round = 0; round < effort.rounds; round++) {
      const costs = await costsOf(
        sides.map((side) => (side === dividend ? [member.url] : [])),
        effort.seconds,
      );
      for (const [at, side] of sides.entries()) side.figures.push(costs[at]);
      const ratio = dividend.figures[round] / divisor.figures[round];
      process.stderr.write(
        `  CPU time per request, round ${round + 1}/${effort.rounds}: ${ratio.toFixed(2)}\n`,
      );
      sides.reverse();
    }
    return ratioRowTable([
      { name: 'CPU time per Nest request', unit: ' µs', dividend, divisor, atMost: 1.05 },
    ]);
  } finally {
    await member.remove();
  }
}

/**
 * Each round has new processes, because two of the same program can differ by several percent. They take short turns, so
 * that a drift of the machine affects both, and neither competes with the other for a core.
 */
async function costsOf(sides: readonly (readonly string[])[], seconds: number): Promise<readonly number[]> {
  const servers = sides.map((args) => fork(join(import.meta.dirname, 'counted-server.js'), args));
  try {
    const urls = await Promise.all(servers.map(nextMessage<string>));
    const turn = (at: number): Promise<Usage> => usageAfterTurn(servers[at], urls[at]);
    const before = await Promise.all(
      servers.map(async (_, at) => {
        for (let count = 1; count < warmUpTurns; count++) await turn(at);
        return turn(at);
      }),
    );
    const after = [...before];
    const order = [...servers.keys()];
    for (; after[0].cpuMicros - before[0].cpuMicros < seconds * 1e6; order.reverse())
      for (const at of order) after[at] = await turn(at);
    return after.map(
      ({ cpuMicros, requests }, at) => (cpuMicros - before[at].cpuMicros) / (requests - before[at].requests),
    );
  } finally {
    for (const server of servers) server.kill();
  }
}

async function usageAfterTurn(server: ChildProcess, url: string): Promise<Usage> {
  const { failed } = await h1load(`${url}/orders/1`, connections, requestsPerTurn);
  if (failed > 0) throw new Error(`${failed} requests failed`);
  server.send('usage');
  return nextMessage<Usage>(server);
}

async function nextMessage<T>(server: ChildProcess): Promise<T> {
  const [message] = await once(server, 'message', { signal: AbortSignal.timeout(30_000) });
  return message as T;
}
