import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type LogFields } from '../engine/platform/logger.js';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { NodeDisk } from '../engine/platform/node-disk.js';
import { writeSnapshotFile } from '../engine/snapshot/snapshot-file.js';
import { SnapshotKind } from '../engine/snapshot/snapshot-seal.js';
import { verifyBackupFile, writeBackupFile } from './backup-file.js';
import { BackupFolder } from './backup-folder.js';
import { backupFile, parseBackupName, partialName } from './backup-name.js';
import { BackupSchedule } from './backup-schedule.js';
import { checkFreeSpace } from './state-copy.js';

const hour = 3_600_000;
const owner = { clusterId: 0xc1n, name: 'a' };

let root: string;
let directory: string;
let disk: NodeDisk;
let clock: ManualClock;
let log: string[];
let member: { index: number; isLearner: boolean; damagesCopy: boolean; onCopy?: () => void };

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'backup-'));
  directory = join(root, 'backups');
  disk = new NodeDisk();
  clock = new ManualClock();
  clock.advance(1_000 * hour);
  log = [];
  member = { index: 100, isLearner: false, damagesCopy: false };
});

afterEach(async () => {
  await disk.close();
  rmSync(root, { recursive: true });
});

async function sealedSnapshot(): Promise<{ path: string; bytes: number; mark: { index: number; term: 1 } }> {
  const path = join(root, 'copy');
  const mark = { index: member.index, term: 1 } as const;
  const content = Buffer.alloc(300_001, 'state');
  const bytes = await writeSnapshotFile(disk, path, { kind: SnapshotKind.lmdb, mark }, content);
  if (member.damagesCopy) writeFileSync(path, readFileSync(path).fill(0, 7, 8));
  member.onCopy?.();
  return { path, bytes, mark };
}

async function start(keep = 2): Promise<BackupSchedule> {
  const write = (message: string, fields?: LogFields): void =>
    void log.push(`${message} ${JSON.stringify(fields)}`);
  const schedule = new BackupSchedule({
    intervalMs: hour,
    keep,
    folder: new BackupFolder(disk, directory, owner),
    clock,
    logger: { debug: write, info: write, warn: write, error: write },
    ready: Promise.resolve(),
    isLearner: () => member.isLearner,
    appliedIndex: () => member.index,
    memberNames: () => Promise.resolve(['a', 'b']),
    withCopy: async (_signal, use) => use(await sealedSnapshot()),
  });
  await schedule.start();
  return schedule;
}

/** Runs the next attempt. Returns the time until it began. */
async function nextAttempt(): Promise<number> {
  const before = clock.now();
  clock.step();
  await expect.poll(() => clock.pending, { interval: 5 }).toBe(1);
  return clock.now() - before;
}

async function plant(agoMs: number, index: number, of = owner): Promise<string> {
  await disk.makeDirectory(directory);
  const { name } = backupFile(of, clock.wall() - agoMs, index);
  writeFileSync(join(directory, name), '');
  return name;
}

const indexes = (): (number | undefined)[] =>
  readdirSync(directory).map((name) => parseBackupName(owner, name)?.index);

it('logs the backups of former names and cluster ids once, and keeps them', async () => {
  await start();
  const owners = [
    { ...owner, name: 'b' },
    { ...owner, name: 'old' },
    { ...owner, clusterId: 0xc2n },
  ];
  const names = owners.map((each) => backupFile(each, hour, 1).name);
  for (const name of names) writeFileSync(join(directory, name), '');
  await nextAttempt();
  await nextAttempt();
  expect(log.flatMap((line) => /"owner":"(.*?)"/.exec(line)?.[1] ?? [])).toEqual(['c1-old', 'c2-a']);
  expect(readdirSync(directory)).toEqual(expect.arrayContaining(names));
});

describe('BackupSchedule', () => {
  it('backs up at once, then at each interval, and keeps the newest files', async () => {
    const schedule = await start();
    expect(schedule.lastSuccess).toBe(0);
    const delays: number[] = [];
    for (member.index of [100, 200, 300]) delays.push(await nextAttempt());
    expect(delays).toEqual([0, hour, hour]);
    expect(indexes()).toEqual([200, 300]);
    expect(schedule.lastSuccess).toBe(clock.wall());
  });

  it('writes a private file in the format of Maintenance.Snapshot', async () => {
    await start();
    await nextAttempt();
    const path = join(directory, 'conclave-19700211T160000Z-c1-a-100.db');
    const file = readFileSync(path);
    expect([statSync(path).mode & 0o777, statSync(directory).mode & 0o777]).toEqual([0o600, 0o700]);
    expect(file.length % 512).toBe(32);
    expect(createHash('sha256').update(file.subarray(0, -32)).digest()).toEqual(file.subarray(-32));
    expect(file.indexOf(readFileSync(join(root, 'copy')))).toBe(0);
  });

  it.each([
    ['continues the schedule', hour / 4, (hour * 3) / 4],
    ['catches up on a missed backup', 5 * hour, 0],
    ['ignores a file from the future', -50 * hour, 0],
  ])('%s after a restart', async (_title, agoMs, delayMs) => {
    await plant(agoMs, 50);
    const schedule = await start(1);
    expect(schedule.lastSuccess).toBe(agoMs < 0 ? 0 : clock.wall() - agoMs);
    expect(await nextAttempt()).toBe(delayMs);
    expect(indexes()).toEqual([100]);
  });

  it('prunes nothing when verification fails, and retries after a minute', async () => {
    await plant(2 * hour, 50);
    const schedule = await start(1);
    const { lastSuccess } = schedule;
    member.damagesCopy = true;
    await nextAttempt();
    expect(indexes()).toEqual([50]);
    expect(schedule).toMatchObject({ failures: 1, lastSuccess });
    expect(log.join()).toContain('the checksum does not match');
    member.damagesCopy = false;
    expect(await nextAttempt()).toBe(60_000);
    expect(indexes()).toEqual([100]);
  });

  it('leaves other files alone, and replaces its own partial file', async () => {
    const others = [
      await plant(0, 1, { ...owner, name: 'a-1' }),
      await plant(0, 1, { ...owner, clusterId: 0xc2n }),
      partialName({ ...owner, name: 'b' }),
      'manual.db',
    ];
    for (const name of [...others, partialName(owner)]) writeFileSync(join(directory, name), '');
    await start(1);
    expect(await nextAttempt()).toBe(0);
    const own = backupFile(owner, clock.wall(), 100).name;
    expect(readdirSync(directory).sort()).toEqual([...others, own].sort());
  });

  it('keeps the backups of a lost store when the member starts empty', async () => {
    const lost = await plant(60_000, 9_000);
    member.index = 3;
    await start(1);
    expect(await nextAttempt()).toBe(0);
    for (member.index of [9_001, 9_002]) await nextAttempt();
    const newest = backupFile(owner, clock.wall(), 9_002).name;
    expect(readdirSync(directory).sort()).toEqual([newest, `preserved-${lost}`]);
    expect(log.join()).toContain('ahead of this store');
  });

  it('keeps the backups of a lost store if the member passes their index while backups fail', async () => {
    const lost = await plant(60_000, 9_000);
    member.index = 8_000;
    member.damagesCopy = true;
    await start(1);
    await nextAttempt();
    member.damagesCopy = false;
    member.index = 9_001;
    await nextAttempt();
    const newest = backupFile(owner, clock.wall(), 9_001).name;
    expect(readdirSync(directory).sort()).toEqual([newest, `preserved-${lost}`]);
  });

  it('keeps the backups of a lost store if the member passes their index during its first backup', async () => {
    const lost = await plant(60_000, 9_000);
    member.index = 8_990;
    await start(1);
    member.index = 9_001;
    await nextAttempt();
    const newest = backupFile(owner, clock.wall(), 9_001).name;
    expect(readdirSync(directory).sort()).toEqual([newest, `preserved-${lost}`]);
  });

  it('waits for the promotion of a learner without counting failures', async () => {
    member.isLearner = true;
    const schedule = await start();
    await nextAttempt();
    expect([indexes(), schedule.failures]).toEqual([[], 0]);
    member.isLearner = false;
    await nextAttempt();
    expect(indexes()).toEqual([100]);
  });

  it('names the remedy when the directory is a file', async () => {
    writeFileSync(directory, '');
    await start();
    await nextAttempt();
    expect(log.join()).toContain('--backup-dir must be a directory');
  });

  it('cancels a running backup without a failure or a leftover file', async () => {
    const schedule = await start();
    await new Promise((resolve) => {
      member.onCopy = () => resolve(schedule.stop());
      clock.step();
    });
    expect([indexes(), schedule.failures, clock.pending]).toEqual([[], 0, 0]);
  });
});

it('detects a changed byte in each part of a backup, and truncation', async () => {
  const path = join(root, 'backup');
  const bytes = writeBackupFile((await sealedSnapshot()).path, path);
  verifyBackupFile(path, bytes);
  const intact = readFileSync(path);
  for (const at of [0, bytes - 40, bytes - 1, bytes, intact.length - 1]) {
    writeFileSync(path, Buffer.from(intact).fill(intact[at]! ^ 1, at, at + 1));
    expect(() => verifyBackupFile(path, bytes)).toThrow('checksum does not match');
  }
  writeFileSync(path, intact.subarray(0, -1));
  expect(() => verifyBackupFile(path, bytes)).toThrow('verification failed');
});

it('escapes member names in file names', () => {
  const odd = { ...owner, name: '../北京 1' };
  const file = backupFile(odd, hour + 999, 7);
  expect(file.name).toBe('conclave-19700101T010000Z-c1-..%2f%e5%8c%97%e4%ba%ac%201-7.db');
  expect(parseBackupName(odd, file.name)).toEqual(file);
});

it('does not copy a store that would fill the data disk', async () => {
  await checkFreeSpace(root, 1_000);
  await expect(checkFreeSpace(root, 2 ** 60)).rejects.toThrow('free some space or enlarge the disk');
});
