import { type ChildProcess, fork } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { MemberProcess } from '../../members/member-process.js';
import { type Limit } from '../cluster/limit.js';
import { median } from '../rounds.js';
import { centerPid, cpuMs } from './page-costs.js';
import { type PollReport, type PollTask } from './poll-clients.js';

const env = 'prod';
const own = { app: 'shop', namespace: 'main' };
const base = { app: 'platform', namespace: 'common' };
const root = { name: 'root', password: 'the-password-of-a-benchmark' };
const tokenCount = 10;

/** The time from the request that releases a base until the last of many long polls has its response. Linux only. */
export async function measurePolls(polls: number, rounds: number): Promise<Limit[]> {
  const member = await MemberProcess.create('conclave');
  let clients: ChildProcess | undefined;
  try {
    await member.start();
    const center = new CenterClient({
      url: member.url,
      author: { kind: 'program', name: 'benchmark' },
      user: root,
    });
    const url = `${member.url}/api/v1/envs/${env}/apps/${own.app}/config?namespace=${own.namespace}&wait=55`;
    const task: PollTask = { url, polls, tokens: await prepare(member, center) };
    clients = fork(new URL('poll-clients.js', import.meta.url), {
      env: { ...process.env, POLL_TASK: JSON.stringify(task) },
    });
    await nextReport(clients);
    const pids = [member.pid, centerPid(member), clients.pid!];
    const results: Round[] = [];
    for (let sequence = 1; sequence <= rounds; sequence += 1)
      results.push(await releaseOnce(center, clients, pids, sequence));
    return limitsOf(polls, results);
  } finally {
    clients?.kill();
    await member.remove();
  }
}

interface Round {
  readonly ms: number;
  /** Of the member, its center and the clients. */
  readonly cpu: readonly number[];
}

async function releaseOnce(
  center: CenterClient,
  clients: ChildProcess,
  pids: readonly number[],
  sequence: number,
): Promise<Round> {
  await center.editDraft({ env, ...base }, { set: { sequence } });
  const reported = nextReport(clients);
  await Promise.race([reported, untilIdle(pids)]);
  const [before, startedAt] = [pids.map(cpuMs), Date.now()];
  const [{ completedAt, sequences }] = await Promise.all([
    reported,
    center.release({ env, documents: [base] }),
  ]);
  if (sequences.join() !== String(sequence))
    throw new Error(`expected the value ${sequence} in every response, received ${sequences.join()}`);
  return { ms: completedAt - startedAt, cpu: pids.map((pid, at) => cpuMs(pid) - before[at]) };
}

/** All polls are waiting once no process has work. */
async function untilIdle(pids: readonly number[]): Promise<void> {
  const total = (): number => pids.reduce((sum, pid) => sum + cpuMs(pid), 0);
  for (let tries = 0; tries < 60; tries += 1) {
    const before = total();
    await delay(500);
    if (total() - before < 15) return;
  }
  throw new Error('the processes did not become idle within 30 s');
}

/** Starts every poll. */
function nextReport(clients: ChildProcess): Promise<PollReport> {
  return new Promise((resolve, reject) => {
    const failed = (): void => reject(new Error('the polling clients failed'));
    clients.once('exit', failed).once('message', (report: PollReport) => {
      clients.off('exit', failed);
      resolve(report);
    });
    clients.send('poll');
  });
}

/** Enables authentication, releases a namespace and its base with 50 values each, and returns app tokens. */
async function prepare(member: MemberProcess, center: CenterClient): Promise<string[]> {
  const store = createClient({ endpoints: [member.address], auth: 'none' });
  await store.cluster.call('userAdd', { ...root, hashedPassword: '', options: { no_password: false } });
  await store.cluster.call('userGrantRole', { user: root.name, role: 'root' });
  await store.cluster.call('authEnable', {});
  await store.close();
  await center.createEnv({ name: env });
  for (const ref of [base, own]) {
    await center.createApp({ name: ref.app });
    await center.createNamespace(ref.app, { name: ref.namespace, isPublic: ref === base });
    const content = Array.from({ length: 50 }, (_, at) => `${ref.app}${at}: the value number ${at}\n`).join(
      '',
    );
    await center.saveDraft(
      { env, ...ref },
      { content, seen: '0', extends: ref === own ? ['platform/common'] : [] },
    );
    await center.release({ env, documents: [ref] });
  }
  const tokens: string[] = [];
  while (tokens.length < tokenCount)
    tokens.push((await center.createAppToken({ env, app: own.app, rights: [] })).token);
  return tokens;
}

function limitsOf(polls: number, rounds: readonly Round[]): Limit[] {
  const times = rounds.map(({ ms }) => ms);
  const latency: Limit = {
    name: `release request to the last of ${polls.toLocaleString('en-US')} long polls, slowest of ${rounds.length}`,
    unit: 'ms',
    value: Math.max(...times),
    atMost: 500,
    note: `median ${median(times).toFixed(0)} ms; one member, ${tokenCount} app tokens`,
  };
  const costs = ['member', 'center', 'clients'].map((name, at): Limit => {
    const all = rounds.map(({ cpu }) => cpu[at]);
    const note = `first release ${all[0].toFixed(0)} ms`;
    return { name: `CPU time per release, ${name}`, unit: 'ms', value: median(all), atMost: undefined, note };
  });
  return [latency, ...costs];
}
