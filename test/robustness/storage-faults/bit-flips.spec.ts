import { readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient } from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Chance } from '../../compat/chance.js';
import { ClusterFixture } from '../../e2e/cluster/cluster-fixture.js';
import { type MemberProcess } from '../../members/member-process.js';
import { reads, renewals, send, writes } from './flip-data.js';
import { flipInFile, readRows, stateFilesOf, type StoredRow, tables } from './state-file.js';

type Outcome = 'harmless' | 'repaired' | 'rejected at the start';

const flips = Number(process.env['CONCLAVE_FLIPS'] ?? tables.length);
const firstSeed = Number(process.env['CONCLAVE_FLIP_SEED'] ?? 1);
const patiently = { timeout: 30_000, interval: 50 };
const repairBegan = /rejects requests until|marked as diverged/;
const passed = /passed the data check/;

let fixture: ClusterFixture;
let victim: MemberProcess;
let others: MemberProcess[];
let soundRows: string[];
const soundResponses: string[] = [];
const outcomes: Record<string, Record<Outcome, number>> = {};

const isHashChain = ({ table, key }: StoredRow): boolean => table === 'meta' && key.toString() === 'chains';

/** The applied index and the hash chains change with every start. */
async function constantRows(path: string): Promise<string[]> {
  return (await readRows(path))
    .filter((row) => row.table !== 'state' && !isHashChain(row))
    .map(({ table, key, value }) => `${table} ${key.toString('hex')} ${value.toString('hex')}`);
}

/** Spares the members' URLs, because a real process would connect to the changed address. */
function chooseBit(chance: Chance, row: StoredRow): number {
  const bytes = Buffer.concat([row.key, row.value]);
  const bit = chance.below(8 * bytes.length);
  if (row.table !== 'meta' || !row.key.includes('member/')) return bit;
  const { name, peerURLs } = etcdserverpb.Member.decode(row.value);
  // Tags and lengths decide which bytes are read as URLs, so only the key and the name remain.
  const nameEnd = bytes.indexOf(peerURLs[0]) - 2;
  const isSafe = bit >> 3 < row.key.length || (bit >> 3 >= nameEnd - name.length && bit >> 3 < nameEnd);
  return isSafe ? bit : chooseBit(chance, row);
}

/** Undefined if the member does not vouch for a snapshot. */
async function verifiedBackup(member: MemberProcess): Promise<string[] | undefined> {
  const client = createClient({ endpoints: [member.url], onWarning: () => undefined });
  const chunks: Uint8Array[] = [];
  try {
    for await (const { bytes } of client.cluster.snapshot()) chunks.push(Buffer.from(bytes));
  } catch {
    return undefined;
  } finally {
    await client.close();
  }
  const path = join(member.directory, 'backup.db');
  await writeFile(path, chunks);
  return constantRows(path);
}

/** Reads until everything succeeds. A read may fail, but must not be wrong. */
async function expectRightResponses(): Promise<void> {
  const wrong: string[] = [];
  const readAll = async (): Promise<void> => {
    const responses: string[] = [];
    await send(victim, reads, responses).finally(() => {
      wrong.push(
        ...responses.flatMap((response, at) => (response === soundResponses[at] ? [] : reads[at][0])),
      );
    });
  };
  await expect.poll(readAll, patiently).toBeUndefined();
  expect(wrong).toEqual([]);
}

async function startDamaged(row: StoredRow): Promise<Outcome> {
  let hasEnded = false;
  void victim.startExpectingEnd().then(() => (hasEnded = true));
  const logs = (...patterns: RegExp[]): boolean => patterns.some((pattern) => pattern.test(victim.output));
  await expect.poll(() => hasEnded || logs(/ready to serve/, repairBegan), patiently).toBe(true);
  if (hasEnded) {
    expect(victim.output).not.toMatch(/ready to serve|uncaught/);
    expect(victim.output).toMatch(/state file|format \d+/);
    return 'rejected at the start';
  }
  const backup = verifiedBackup(victim);
  await expect.poll(() => logs(repairBegan) || (logs(passed) && !isHashChain(row)), patiently).toBe(true);
  await expectRightResponses();
  expect((await backup) ?? soundRows).toEqual(soundRows);
  await expect.poll(() => stateFilesOf(victim), patiently).toHaveLength(1);
  await victim.stop();
  expect(await constantRows(stateFilesOf(victim)[0])).toEqual(soundRows);
  return logs(repairBegan) ? 'repaired' : 'harmless';
}

beforeAll(async () => {
  fixture = await ClusterFixture.start(3);
  const leader = await fixture.leader();
  victim = fixture.members.find((member) => member !== leader)!;
  others = fixture.members.filter((member) => member !== victim);
  await send(victim, writes);
  await send(leader, reads, soundResponses);
  soundRows = (await verifiedBackup(victim))!;
  await victim.stop();
});

afterAll(async () => {
  await fixture?.end();
  for (const [table, counts] of Object.entries(outcomes))
    process.stdout.write(`${table}: ${JSON.stringify(counts)}\n`);
});

it.each(Array.from({ length: flips }, (_, at) => firstSeed + at))(
  'contains the flipped bit of seed %i',
  async (seed) => {
    await send(others[0], renewals);
    const chance = new Chance(seed);
    const table = tables[seed % tables.length];
    const [path] = stateFilesOf(victim);
    const original = readFileSync(path);
    const row = chance.pick((await readRows(path)).filter((each) => each.table === table));
    const bit = chooseBit(chance, row);
    flipInFile(path, row, bit);
    let outcome: Outcome | undefined;
    try {
      outcome = await startDamaged(row);
      (outcomes[table] ??= { harmless: 0, repaired: 0, 'rejected at the start': 0 })[outcome]++;
    } catch (cause) {
      throw new Error(
        `bit ${bit} of ${table} ${JSON.stringify(row.key.toString('latin1', 0, 40))}:\n${victim.output.slice(-3_000)}`,
        { cause },
      );
    } finally {
      await victim.stop('SIGKILL');
      if (outcome !== 'harmless' && stateFilesOf(victim)[0] === path) writeFileSync(path, original);
    }
  },
);

it('has damaged no other member', async () => {
  for (const member of others) {
    expect(await verifiedBackup(member)).toEqual(soundRows);
    expect(member.output).not.toMatch(repairBegan);
  }
});
