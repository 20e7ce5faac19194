import { CenterClient } from '@conclave/center-api';
import { type ClientOptions, type ConclaveClient, createClient } from '@conclave/client';
import { MemberProcess } from '../../members/member-process.js';
import { centerPid } from '../cpu-time.js';
import { type Limit } from '../cluster/limit.js';
import { MemberChannel } from '../cluster/member-channel.js';
import { credentialsOf } from '../latency/release-delays.js';
import { thousands } from '../report.js';
import { password, secure } from '../secured-user.js';
import { liveMemory, liveMemoryOf, probeOption } from './live-memory.js';

const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const keyPrefix = 'benchmark/';
const clientsAtOnce = 10;
const locksPerClient = 5;
/** The first rounds fill what is bounded, such as the member's list of 10,000 clients. */
const rounds = 4;
const bytesPerClientMax = 200;
const bytesPerListedClientMax = 2_000;

/** The memory that a secured member, its config center and an SDK process keep for instances that have come and gone. */
export async function measureSoak(clientsPerRound: number): Promise<Limit[]> {
  const member = await MemberProcess.create('conclave', {
    // Sessions and history reach their steady size within the run.
    flags: ['--auth-token-ttl=5', '--auto-compaction-retention=10s'],
    environment: { NODE_OPTIONS: probeOption },
  });
  try {
    await member.start();
    const center = await securedCenter(member);
    const rights = [{ key: keyPrefix, isPrefix: true, access: 'readwrite' as const }];
    const { token } = await center.createAppToken({ env: billing.env, app: billing.app, rights });
    const options = { endpoints: [member.url], keyPrefix, auth: credentialsOf(token) };
    await using worker = createClient(options);
    const samples: number[][] = [];
    for (let round = 0; round < rounds; round += 1) {
      process.stderr.write(`  round ${round + 1} of ${rounds}: ${thousands(clientsPerRound)} clients\n`);
      await churn(options, worker, round * clientsPerRound, clientsPerRound);
      samples.push(await sample(member));
    }
    const steady = ['member', 'config center', 'SDK process'].map((name, at) =>
      growth(
        name,
        samples.map((bytes) => bytes[at]),
        clientsPerRound,
      ),
    );
    return [...steady, listedCost(samples[1][0] - samples[0][0], clientsPerRound)];
  } finally {
    await member.remove();
  }
}

async function securedCenter(member: MemberProcess): Promise<CenterClient> {
  const channel = new MemberChannel(member.address, false);
  await secure((path, message) => channel.call(path, message), 'benchmark');
  await channel.close();
  const author = { kind: 'program', name: 'benchmark' } as const;
  const center = new CenterClient({ url: member.url, author, user: { name: 'root', password } });
  const { env, app, namespace } = billing;
  await center.createEnv({ name: env });
  await center.createApp({ name: app });
  await center.createNamespace(app, { name: namespace });
  await center.editDraft(billing, { set: { version: 1 } });
  await center.release({ env, documents: [{ app, namespace }] });
  return center;
}

/** The worker's locks fill the pooled buffers between two logins, as other traffic does. */
async function churn(
  options: ClientOptions,
  worker: ConclaveClient,
  first: number,
  count: number,
): Promise<void> {
  const { env, app, namespace } = billing;
  let next = first;
  const comeAndGo = async (): Promise<void> => {
    while (next < first + count) {
      const instanceId = `pod-${next++}`;
      const config = { env, app, instanceId, report: true, cache: false, environment: {} } as const;
      await using client = createClient({ ...options, config });
      client.config.document$(namespace).subscribe();
      await client.config.whenLive();
      for (let lock = 0; lock < locksPerClient; lock += 1)
        await worker.locks.mutex(`${instanceId}/${lock}`).run(() => Promise.resolve());
    }
  };
  await Promise.all(Array.from({ length: clientsAtOnce }, comeAndGo));
}

async function sample(member: MemberProcess): Promise<number[]> {
  const center = centerPid(member);
  if (!(center > 0)) throw new Error("the config center is not the member's only child process; see its log");
  const all = [await liveMemoryOf(member.pid), await liveMemoryOf(center), await liveMemory()];
  return all.map(({ heapUsed, arrayBuffers }) => heapUsed + arrayBuffers);
}

/** A full list is flat whatever its entries keep alive, so the last round cannot show their size. */
function listedCost(bytes: number, clients: number): Limit {
  return {
    name: 'growth of the member per closed client, in the second round',
    unit: 'bytes',
    value: bytes / clients,
    atMost: bytesPerListedClientMax,
    note: 'while its list of clients fills',
  };
}

function growth(name: string, bytes: readonly number[], clients: number): Limit {
  return {
    name: `growth of the ${name} per closed client, in the last round`,
    unit: 'bytes',
    value: (bytes[rounds - 1] - bytes[rounds - 2]) / clients,
    atMost: bytesPerClientMax,
    note: `heap and buffers after each round: ${bytes.map((each) => (each / 2 ** 20).toFixed(1)).join(', ')} MiB`,
  };
}
