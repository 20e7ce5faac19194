import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type EngineOptions } from '../engine/engine-options.js';
import { readOptions, type ServerOptions } from '../options/server-options.js';
import { silentLogger } from '../restore/restore-target.js';
import { engineOptionsOf } from './engine-settings.js';
import { memberDirectory } from './member-directory.js';
import { RecoveryRecord } from './recovery-record.js';

function read(...argv: readonly string[]): ServerOptions {
  return readOptions({ argv, env: {}, disk: { readText: () => undefined, holdsMember: () => true } }).options;
}

function settingsOf(options: ServerOptions): EngineOptions {
  const identity = { clusterId: 1n, memberId: 2n, clusterToken: '' };
  return engineOptionsOf(options, { identity, foundingMembers: [] }, []);
}

it('compacts a nearly full store unless the retention is an explicit 0', () => {
  expect(settingsOf(read()).autoCompaction).toMatchObject({ retention: 0, compactsWhenFull: true });
  expect(settingsOf(read('--auto-compaction-retention=0')).autoCompaction.compactsWhenFull).toBeUndefined();
});

it.each([
  [['--force-new-cluster'], 'time'],
  [['--force-new-cluster', '--bump-revision=7'], 7],
  [['--force-new-cluster', '--bump-revision=0'], undefined],
  [['--recover-member=default', '--bump-revision=0'], undefined],
])('raises the revision of %j by %s', (flags, forcedBump) => {
  expect(settingsOf(read(...flags))).toMatchObject({ forcesNewCluster: true, forcedBump });
});

it.each([[[]], [['--bump-revision=0']]])(
  'does not repeat a recovery that 0.6.0 has recorded, with %j',
  (flags) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'conclave-recovered-'));
    onTestFinished(() => rmSync(dataDir, { recursive: true }));
    mkdirSync(memberDirectory(dataDir));
    writeFileSync(join(memberDirectory(dataDir), 'recovered'), 'bump-revision=none\n');
    const options = read(`--data-dir=${dataDir}`, '--force-new-cluster', ...flags);
    expect(new RecoveryRecord(options, silentLogger).filter(settingsOf(options)).forcesNewCluster).toBe(
      false,
    );
  },
);
