import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type Engine } from '../engine/engine.js';
import { type Clock } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';
import { type Meter } from '../engine/platform/meter.js';
import { NodeDisk } from '../engine/platform/node-disk.js';
import { type ServerOptions } from '../options/server-options.js';
import { BackupFolder } from './backup-folder.js';
import { BackupSchedule } from './backup-schedule.js';
import { withStateCopy } from './state-copy.js';

export interface ScheduledBackups {
  /** Call this before the engine closes. */
  stop(): Promise<void>;
}

interface Platform {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Meter;
}

/** How long a stopping member waits for a cancelled backup to remove its temporary files. */
const stopGraceMs = 2_000;

/** Registers the backup metrics, and starts the schedule if `--backup-dir` is set. */
export function startScheduledBackups(
  options: ServerOptions,
  engine: Engine,
  { clock, logger, meter }: Platform,
  memberNames: () => Promise<readonly string[]>,
): ScheduledBackups {
  if (options.backupDir === '') {
    registerMetrics(meter, undefined);
    return { stop: () => Promise.resolve() };
  }
  const disk = new NodeDisk();
  const owner = { clusterId: engine.state.clusterId, name: options.name };
  const schedule = new BackupSchedule({
    intervalMs: options.backupInterval,
    keep: options.backupKeep,
    folder: new BackupFolder(disk, resolve(options.backupDir), owner),
    clock,
    logger,
    ready: engine.ready,
    isLearner: () => engine.state.isLearner(),
    appliedIndex: () => engine.snapshotSource.backend.applied.index,
    memberNames,
    withCopy: (signal, use) => withStateCopy(engine.snapshotSource, signal, use),
  });
  registerMetrics(meter, schedule);
  void schedule.start().then(() => warnAboutSharedVolume(options, logger));
  return {
    async stop() {
      await within(clock, stopGraceMs, schedule.stop());
      await within(clock, stopGraceMs, disk.close());
    },
  };
}

function registerMetrics(meter: Meter, schedule: BackupSchedule | undefined): void {
  meter.gauge('conclave_backup_enabled', '1 if --backup-dir is set.').set(schedule === undefined ? 0 : 1);
  meter.observed(
    'conclave_backup_last_success_timestamp_seconds',
    "Unix time of this member's last verified backup; 0 if there is none.",
    () => (schedule?.lastSuccess ?? 0) / 1_000,
  );
  meter.observedCounter(
    'conclave_backup_failures_total',
    'The number of scheduled backups that failed.',
    () => schedule?.failures ?? 0,
  );
}

async function warnAboutSharedVolume({ backupDir, dataDir }: ServerOptions, logger: Logger): Promise<void> {
  const [backups, data] = await Promise.all([backupDir, dataDir].map((path) => stat(path).catch(() => null)));
  if (backups?.dev === undefined || backups.dev !== data?.dev) return;
  logger.warn('--backup-dir is on the same volume as the data, so one disk failure would lose both', {
    'backup-dir': backupDir,
  });
}

/** An unresponsive backup volume must not keep the member from closing its store. */
function within(clock: Clock, limitMs: number, work: Promise<void>): Promise<void> {
  return new Promise((done) => {
    const timer = clock.after(limitMs, done);
    void work.finally(() => {
      timer.cancel();
      done();
    });
  });
}
