import { type Command } from 'commander';
import { hexId, parseInteger, parseLeaseId } from './arguments.js';
import { BytePrinter, jsonField } from './byte-output.js';
import { type DefineCommand } from './define-command.js';
import { isSdkError } from './failures.js';
import { type OperatorSession } from './session.js';

const idHelp = 'hexadecimal lease ID';
const pollMs = 200;

/** These commands use the store directly, because the SDK revokes its own leases when the client closes. */
export function addLeaseCommands(program: Command, define: DefineCommand): void {
  const lease = program.command('lease').description('grant, inspect, renew and revoke leases');
  define(lease, 'grant', 'create a lease', grant).argument('<ttl>', 'time to live in seconds', parseInteger);
  define(lease, 'list', 'list the IDs of all leases', list);
  define(lease, 'timetolive', 'print the remaining time of a lease', timeToLive)
    .argument('<id>', idHelp, parseLeaseId)
    .option('--keys', 'also list the attached keys');
  define(lease, 'keep-alive', 'renew a lease until you press Ctrl+C', keepAlive)
    .argument('<id>', idHelp, parseLeaseId)
    .option('--once', 'renew it once and exit');
  define(lease, 'revoke', 'revoke a lease and delete its keys', revoke).argument(
    '<id>',
    idHelp,
    parseLeaseId,
  );
}

async function grant(session: OperatorSession, seconds: bigint): Promise<void> {
  const { ID, TTL } = await session.client.store.leaseGrant({ TTL: seconds, ID: 0n });
  session.show({ id: hexId(ID), ttl: Number(TTL) }, [`lease ${hexId(ID)} granted with TTL(${TTL}s)`]);
}

async function list(session: OperatorSession): Promise<void> {
  const ids = (await session.client.leases.list()).map(hexId);
  session.show(ids, ids);
}

async function timeToLive(
  session: OperatorSession,
  id: bigint,
  { keys = false }: { readonly keys?: boolean },
): Promise<void> {
  const response = await session.client.store.leaseTimeToLive({ ID: id, keys });
  const { TTL, grantedTTL } = response;
  if (TTL < 0n) throw expired(id);
  const attached = keys ? { keys: response.keys.map((key) => jsonField('key', key)) } : {};
  session.show({ id: hexId(id), ttl: Number(grantedTTL), remaining: Number(TTL), ...attached }, [
    `lease ${hexId(id)} granted with TTL(${grantedTTL}s), remaining(${TTL}s)`,
  ]);
  const printer = new BytePrinter(session.terminal);
  if (!session.isJson) for (const key of response.keys) printer.key(key);
}

async function revoke(session: OperatorSession, id: bigint): Promise<void> {
  await session.client.leases.revoke(id);
  session.show({ id: hexId(id) }, [`lease ${hexId(id)} revoked`]);
}

async function keepAlive(
  session: OperatorSession,
  id: bigint,
  { once = false }: { readonly once?: boolean },
): Promise<void> {
  const { client, terminal } = session;
  // Unlike a stream, this request fails when the cluster is unreachable.
  await client.leases.timeToLive(id);
  let isInterrupted = false;
  if (!once) void terminal.interruption().then(() => (isInterrupted = true));
  for (let dueAt = 0; !isInterrupted; await terminal.wait(pollMs)) {
    if (terminal.now() < dueAt) continue;
    const ttl = await renew(session, id).catch((error: unknown) => {
      if (once || !isSdkError(error) || !error.retryable) throw error;
    });
    if (ttl === undefined) continue;
    if (ttl <= 0) throw expired(id);
    session.show({ id: hexId(id), ttl }, [`lease ${hexId(id)} renewed with TTL(${ttl}s)`]);
    if (once) return;
    dueAt = terminal.now() + (ttl * 1_000) / 3;
  }
}

/** Resolves with the new TTL in seconds, which is 0 when the lease does not exist. */
async function renew({ client, timeoutMs }: OperatorSession, id: bigint): Promise<number> {
  const { nodeRuntime, TimeoutError } = await import('@conclave/client');
  return new Promise((resolve, reject) => {
    const finish = (outcome: number | Error, why: 'done' | 'stalled' = 'done'): void => {
      timer.cancel();
      stream.cancel(why);
      if (outcome instanceof Error) reject(outcome);
      else resolve(outcome);
    };
    const timer = nodeRuntime.clock.setTimer(timeoutMs, () =>
      finish(new TimeoutError('the renewal timed out'), 'stalled'),
    );
    const stream = client.store.leaseKeepAlive({ next: ({ TTL }) => finish(Number(TTL)), error: finish });
    stream.send({ ID: id });
  });
}

function expired(id: bigint): Error {
  return new Error(`lease ${hexId(id)} has expired or does not exist`);
}
