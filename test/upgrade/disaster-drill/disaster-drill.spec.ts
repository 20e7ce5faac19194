// Loses and restores a current cluster twice, under workers on the SDK of the latest release.
import { copyFileSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFailed, vi } from 'vitest';
import { billing, patience } from '../../e2e/cluster/shop-fixture.js';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { consoleClient } from '../../identity/console-client.js';
import { freePorts, MemberProcess } from '../../members/member-process.js';
import { hasRelease, latestRelease, releasedPackages } from '../../members/released-program.js';
import { restoreMember, snapshotStatus } from '../../members/restore-member.js';
import { DrillDatabase, DrillWorker } from './drill-workers.js';

const resources = ['leader', 'contended', 'handed-over', 'released', 'late'];

let folder: string;
let clientPorts: number[];
let members: MemberProcess[];
let database: DrillDatabase;
let admin: ConclaveClient;
let center: CenterClient;
let browser: CenterClient;
let backup: string;
/** The highest token that the gate accepted before the latest disaster. */
let lost: bigint;
const workers: DrillWorker[] = [];
const everyMember: MemberProcess[] = [];

/** Three members on the drill's client ports and on new peer ports. The grace equals the workers' lock TTL. */
async function createMembers(): Promise<MemberProcess[]> {
  const peerPorts = await freePorts(3);
  const initialCluster = peerPorts.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join(',');
  const flags = ['--restore-grace=5s', '--bcrypt-cost=4'];
  const backups = [`--backup-dir=${join(folder, 'backups')}`, '--backup-interval=3s'];
  const created = await Promise.all(
    peerPorts.map((peerPort, at) => {
      const place = {
        name: `m${at}`,
        initialCluster,
        state: 'new' as const,
        clientPort: clientPorts[at],
        peerPort,
      };
      return MemberProcess.create('conclave', { place, flags: at === 2 ? [...flags, ...backups] : flags });
    }),
  );
  everyMember.push(...created);
  return created;
}

/** Returns the app token of the workers. */
async function secure(): Promise<string> {
  await members[0].waitForCenter();
  const open = centerOf(members[0]);
  await open.createEnv({ name: 'prod', isProduction: true });
  await open.createApp({ name: 'shop' });
  await open.createNamespace('shop', { name: 'billing' });
  await open.createAdministrator({ password });
  const rights = ['locks/', 'elections/'].map(
    (key) => ({ key, isPrefix: true, access: 'readwrite' }) as const,
  );
  const { token } = await open.createAppToken({ app: 'shop', env: 'prod', rights });
  await open.enableAuthentication();
  return token;
}

async function release(retryMax: number): Promise<void> {
  await center.editDraft(billing, { set: { 'retry.max': retryMax } });
  await center.release({ env: 'prod', documents: [{ app: 'shop', namespace: 'billing' }], comment: '' });
}

function untilConfigured(retryMax: number): Promise<void> {
  const seen = (): unknown[] => workers.map(({ report }) => report?.retryMax);
  return expect.poll(seen, patience).toEqual(workers.map(() => retryMax));
}

async function hold(worker: DrillWorker, name: string): Promise<void> {
  await expect.poll(() => worker.report?.held, patience).not.toContain(name);
  const before = database.newestToken(name);
  worker.send({ hold: name });
  await expect.poll(() => database.newestToken(name), patience).toBeGreaterThan(before);
}

/** Waits for a scheduled backup that includes everything up to now, and copies it off the host. */
async function keepNextBackup(): Promise<string> {
  const { revision } = await admin.kv.range('any');
  const kept = join(folder, 'kept.db');
  const newest = async (): Promise<number> => {
    const names = readdirSync(join(folder, 'backups')).filter((name) => name.endsWith('.db'));
    copyFileSync(join(folder, 'backups', names.sort().at(-1) ?? ''), kept);
    return (await snapshotStatus(kept)).revision;
  };
  await expect.poll(newest, { ...patience, interval: 500 }).toBeGreaterThanOrEqual(Number(revision));
  return kept;
}

/** Changes that the next restore undoes. The first worker keeps its lease but releases two of its locks. */
async function changeAfterBackup(retryMax: number): Promise<void> {
  await release(retryMax);
  await untilConfigured(retryMax);
  await admin.kv.put('after-backup', 'lost');
  for (const name of ['handed-over', 'released']) workers[0].send({ release: name });
  await hold(workers[1], 'handed-over');
  await hold(workers[1], 'late');
}

/** Kills all members, restores the backup on `next`, and starts them. */
async function loseAndRestore(next: MemberProcess[], meanwhile?: () => Promise<void>): Promise<void> {
  await Promise.all(members.map((member) => member.stop('SIGKILL')));
  for (const { dataDirectory } of members) {
    rmSync(`${dataDirectory}.lost`, { recursive: true, force: true });
    renameSync(dataDirectory, `${dataDirectory}.lost`);
  }
  lost = resources.map((resource) => database.newestToken(resource)).reduce((a, b) => (a > b ? a : b));
  members = next;
  await Promise.all(members.map((member) => restoreMember(member, backup)));
  await meanwhile?.();
  await Promise.all(members.map((member) => member.start()));
}

async function expectRecovery(): Promise<void> {
  // A holder from before the disaster must have stopped when the cluster begins to serve.
  expect(workers[1].report?.held).toEqual([]);
  const { entries, revision } = await vi.waitFor(() => admin.kv.range('after-backup'), patience);
  expect(entries).toEqual([]);
  expect(revision).toBeGreaterThan(lost);
  await untilConfigured(3);
  for (const name of ['handed-over', 'released', 'late']) await hold(workers[2], name);
  for (const name of ['handed-over', 'released', 'late']) workers[2].send({ release: name });
  for (const resource of resources) {
    await expect.poll(() => database.newestToken(resource), patience).toBeGreaterThan(lost);
    const tokens = database.tokens(resource);
    expect(tokens, resource).toEqual(tokens.toSorted((a, b) => Number(a - b)));
  }
  await expect.poll(() => workers.filter(({ report }) => report?.isLeader).length, patience).toBe(1);
  const instances = async (): Promise<number> => (await center.instances('prod')).length;
  await expect.poll(instances, patience).toBe(workers.length);
  expect(workers.filter(({ isRunning }) => !isRunning)).toEqual([]);
}

function showLogsOnFailure(): void {
  onTestFailed(() => {
    for (const { output } of [...workers, ...members]) process.stderr.write(`${output.slice(-3_000)}\n\n`);
  });
}

describe.runIf(hasRelease(latestRelease))('the disaster drill', { timeout: 300_000 }, () => {
  beforeAll(async () => {
    const sdkUrl = pathToFileURL(join(releasedPackages(latestRelease), 'client/dist/index.js')).href;
    folder = mkdtempSync(join(tmpdir(), 'conclave-drill-'));
    database = new DrillDatabase(join(folder, 'shop.sqlite'));
    clientPorts = await freePorts(3);
    members = await createMembers();
    await Promise.all(members.map((member) => member.start()));
    const token = await secure();
    const endpoints = members.map(({ url }) => url);
    admin = createClient({ endpoints, auth: { username: 'root', password } });
    center = centerOf(members[0], 'root');
    browser = consoleClient(members[0].url);
    await release(3);
    for (let count = 0; count < 3; count++)
      workers.push(new DrillWorker(sdkUrl, database.file, endpoints, token));
  });

  afterAll(async () => {
    for (const worker of workers.splice(0)) worker.stop();
    await admin.close({ drain: '1s' });
    await Promise.all(everyMember.splice(0).map((member) => member.remove()));
    database.close();
    rmSync(folder, { recursive: true, force: true });
  });

  beforeEach(showLogsOnFailure);

  it('takes a scheduled backup while workers hold locks and a user is logged in', async () => {
    await untilConfigured(3);
    for (const name of ['handed-over', 'released']) await hold(workers[0], name);
    await browser.logIn({ name: 'root', password });
    expect((await browser.session()).user).toBe('root');
    backup = await keepNextBackup();
  });

  it('recovers running workers after all data directories are lost', async () => {
    await changeAfterBackup(4);
    await loseAndRestore(members);
    await expectRecovery();
  });

  it('ends console logins and marks the restore in history, audit log and search', async () => {
    const backupAt = Date.parse((await snapshotStatus(backup)).takenAt ?? '');
    expect((await browser.session()).user).toBeUndefined();
    expect((await center.activity('prod'))[0]).toMatchObject({ action: 'restored', backupAt });
    expect((await center.audit({ env: 'prod', action: 'restored' })).entries).toMatchObject([{ backupAt }]);
    await release(12_345);
    expect(await center.releases(billing)).toMatchObject([
      { release: '2' },
      { release: '1', storeRestores: [{ backupAt }] },
    ]);
    const found = async (): Promise<string> =>
      JSON.stringify(await center.search({ env: 'prod', text: '12345' }));
    await expect.poll(found, patience).toContain('retry.max');
  });

  it('recovers them again from the same file on new peer addresses, while an old member runs', async () => {
    await changeAfterBackup(5);
    const [old] = members;
    const next = await createMembers();
    // The old member believes that its peers are at their old addresses.
    const [clientPort] = await freePorts(1);
    const place = { name: old.name, initialCluster: `${old.name}=${old.peerUrl}`, state: 'new' as const };
    const returned = await MemberProcess.create('conclave', {
      place: { ...place, clientPort, peerPort: old.peerPort },
    });
    everyMember.push(returned);
    await loseAndRestore(next, async () => {
      renameSync(`${old.dataDirectory}.lost`, returned.dataDirectory);
      void returned.startExpectingEnd();
      await expect.poll(() => returned.output, patience).toContain('serving peer traffic');
    });
    await expectRecovery();
    const listed = await admin.cluster.members();
    expect(listed.flatMap(({ peerUrls }) => peerUrls).sort()).toEqual(
      next.map(({ peerUrl }) => peerUrl).sort(),
    );
    expect(returned.output).not.toContain('ready to serve client requests');
  });
});
