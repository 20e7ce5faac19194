import { type ApplyResult } from './apply/apply-result.js';
import { ClusterState } from './apply/cluster-state.js';
import { RestoreState } from './apply/restore-state.js';
import { type AppliedMark, type Backend } from './backend/backend.js';
import { BackendError } from './backend/backend-error.js';
import { checkBeforeStart, startError } from './damage/meta-checks.js';
import { flushDurably, found, refound } from './engine-founding.js';
import { StorageMismatchError } from './engine-errors.js';
import { forceNewCluster } from './engine-forced-cluster.js';
import { type EngineOptions, type StoredCluster } from './engine-options.js';
import { Quarantine } from './engine-quarantine.js';
import { type Clock } from './platform/clock.js';
import { type Disk } from './platform/disk.js';
import { type JsonWebTokens } from './platform/json-web-tokens.js';
import { type Logger } from './platform/logger.js';
import { type Meter } from './platform/meter.js';
import { type Passwords } from './platform/passwords.js';
import { type Random } from './platform/random.js';
import { type Entry } from './raft/message.js';
import { type RecoveredState } from './raft/raw-node.js';
import { interruptedRestart, restartLog } from './wal/log-restart.js';
import { emptyConfState, type RecoveredLog } from './wal/state.js';
import { Wal } from './wal/wal.js';

/** An older copy of the directory is no remedy: it would overwrite newer writes, and must not vote. */
const mismatchRemedy =
  "Put this member's current files back. If they are lost, remove this member, move its data directory aside " +
  'and add it again, or restore a backup on all members.';

/** The platform of an engine. The server uses the real one, the simulator its own. */
export interface EnginePlatform {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly passwords: Passwords;
  /** Signs and verifies tokens. Default: tokens are random letters that the members remember. */
  readonly jsonWebTokens?: JsonWebTokens | undefined;
  /** Opens or creates the store of applied state in its own directory. Snapshots record `clusterId`. */
  openBackend(directory: string, clusterId: bigint): Promise<Backend>;
  /** Returns the problems in the rows of a snapshot of that store. Default: it is a memory backend's. */
  readonly checkSnapshot?: (path: string) => Promise<readonly string[]>;
  /** Locks the directory for this process. Rejects when another process has it. */
  lockDirectory(directory: string): Promise<DirectoryLock>;
  /**
   * Called with each applied entry, in order, before watchers and proposers learn of it. Called again when
   * the entry is applied again after a restart. It serves checks from outside, and must not call the engine.
   */
  readonly onApplied?: (entry: Entry, result: ApplyResult) => void;
}

export interface DirectoryLock {
  release(): Promise<void>;
}

export interface Identity {
  readonly clusterId: bigint;
  readonly memberId: bigint;
}

/** The open storage of a member, and its recovered content. */
export interface Storage {
  readonly backend: Backend;
  readonly wal: Wal;
  readonly identity: Identity;
  readonly recovered: RecoveredState;
  close(): Promise<void>;
}

/**
 * Opens log and backend and checks that they belong together: the log must begin at or before the backend's
 * applied entry, and end at or behind it. No data is dropped to make them fit.
 *
 * @throws StorageMismatchError, QuarantineError, WalError, BackendError, DiskError
 */
export async function openStorage(options: EngineOptions, platform: EnginePlatform): Promise<Storage> {
  const lock = await platform.lockDirectory(options.directory);
  const opened: { close(): Promise<unknown> }[] = [{ close: () => lock.release() }];
  const closeAll = async (): Promise<void> => {
    while (opened.length > 0) await opened.pop()!.close();
  };
  try {
    const quarantine = new Quarantine(options, platform.disk);
    if (options.forcesNewCluster !== true) await quarantine.check();
    const backend = await platform.openBackend(`${options.directory}/db`, options.clusterId);
    opened.push(backend);
    checkBeforeStart(backend);
    if (options.checkCluster !== undefined) await options.checkCluster(storedCluster(backend, options));
    const wal = await openWal(options, platform, backend);
    opened.push(wal);
    const identity = { clusterId: options.clusterId, memberId: options.memberId };
    let recovered = await recover(wal, backend, platform, options);
    if (options.forcesNewCluster === true) {
      const peerUrls = options.adoptsPeerUrls === true ? options.peerUrls : undefined;
      recovered = await forceNewCluster(wal, recovered, backend, platform, options.memberId, peerUrls);
      if (options.forcedBump !== undefined) await prepareRaise(backend, recovered, options.forcedBump);
      await quarantine.end();
    }
    wal.forgetRecovered();
    return { backend, wal, identity, recovered, close: closeAll };
  } catch (error) {
    await closeAll();
    throw error;
  }
}

function storedCluster(backend: Backend, options: EngineOptions): StoredCluster {
  try {
    return {
      members: new ClusterState(backend).members,
      pendingRestore: new RestoreState(backend).pending,
      forcesNewCluster: options.forcesNewCluster === true,
    };
  } catch (error) {
    const isDamaged = error instanceof BackendError && error.code === 'damaged-file';
    throw isDamaged ? startError(backend, error) : error;
  }
}

/**
 * Treats a forced new cluster as restored. This follows the removal of the other members, because only this
 * member has the mark.
 */
function prepareRaise(backend: Backend, log: RecoveredState, bump: number | 'time'): Promise<void> {
  const index = log.snapshotIndex + log.entries.length;
  RestoreState.prepare(backend, { index, bump: bump === 'time' ? undefined : bump });
  backend.setApplied(backend.applied);
  return flushDurably(backend);
}

/**
 * Opens the log. It may be created only when the backend is new, too, because a member that lost its log must
 * not vote under its old id.
 */
function openWal(options: EngineOptions, platform: EnginePlatform, backend: Backend): Promise<Wal> {
  const { disk, clock, logger, meter } = platform;
  return Wal.open({
    directory: options.walDirectory ?? `${options.directory}/wal`,
    disk,
    clock,
    logger,
    meter,
    metadata: { clusterId: options.clusterId, memberId: options.memberId },
    create: backend.applied.index === 0,
    segmentBytes: options.walSegmentBytes,
    ...(options.walBatchBytes !== undefined && { bufferBytes: options.walBatchBytes }),
  });
}

/**
 * True when the member has used this log. A crash can come between the creation of a log and the mark with
 * which every founder's log begins. A joining member has an empty mark; as long as it has nothing else, it
 * has nothing to lose.
 */
function hasStarted({ mark, entries, hardState }: RecoveredLog): boolean {
  return mark.index > 0 || mark.confState.voters.length > 0 || entries.length > 0 || hardState.term > 0;
}

/**
 * The state with which the consensus core starts: the content of log and backend, or the founding for a new
 * member.
 */
async function recover(
  wal: Wal,
  backend: Backend,
  platform: EnginePlatform,
  options: EngineOptions,
): Promise<RecoveredState> {
  const log = wal.recovered;
  if (
    options.forcesNewCluster === true &&
    backend.applied.index === 0 &&
    (log === undefined || !hasStarted(log))
  ) {
    throw new StorageMismatchError(
      `${options.directory} holds no data to recover. Use --force-new-cluster with the data ` +
        'directory of a member of the old cluster; to bootstrap an empty cluster, remove the flag.',
    );
  }
  if (log === undefined) return found(wal, backend, options);
  reportTorn(log.report, platform);
  // This comes first, because the log of a joining member may still be empty.
  const finished = await finishInstall(wal, log, backend, platform);
  if (finished !== undefined) return finished;
  return hasStarted(log) ? resume(log, backend, platform, options) : found(wal, backend, options);
}

/** Finishes the install of a snapshot that a crash interrupted. Returns undefined when there was none. */
async function finishInstall(
  wal: Wal,
  log: RecoveredLog,
  backend: Backend,
  platform: EnginePlatform,
): Promise<RecoveredState | undefined> {
  const { applied, installed } = backend;
  const confState = ClusterState.storedConfState(backend) ?? emptyConfState;
  const restart = interruptedRestart(log, { applied, installed, confState });
  if (restart === undefined) return undefined;
  await restartLog(wal, restart);
  const { index, term } = restart.mark;
  platform.logger.info('finished a snapshot installation that a crash interrupted', { index, term });
  return {
    hardState: restart.hardState,
    confState,
    snapshotIndex: index,
    snapshotTerm: term,
    entries: [],
    applied: index,
  };
}

function resume(
  log: RecoveredLog,
  backend: Backend,
  platform: EnginePlatform,
  options: EngineOptions,
): RecoveredState {
  const { mark, hardState, entries } = log;
  if (backend.applied.index === 0) refound(mark, backend, options);
  const { applied } = backend;
  checkContinuity(log, applied);
  const logEnd = mark.index + entries.length;
  platform.logger.info('recovered', { applied: applied.index, logStart: mark.index, logEnd });
  const commit = Math.max(hardState.commit, applied.index);
  return {
    hardState: { ...hardState, commit },
    // The oldest stores do not hold the configuration; it is in the mark of the log then.
    confState: ClusterState.storedConfState(backend) ?? mark.confState,
    snapshotIndex: mark.index,
    snapshotTerm: mark.term,
    entries,
    applied: applied.index,
  };
}

function reportTorn({ torn }: RecoveredLog['report'], platform: EnginePlatform): void {
  if (torn === undefined) return;
  const { segment, offset, bytes, firstIndexDropped } = torn;
  platform.logger.warn('the end of the log was torn by a crash; it was never acknowledged and is dropped', {
    segment,
    offset,
    bytes,
    firstIndexDropped,
  });
}

/** @throws StorageMismatchError */
function checkContinuity({ mark, entries }: RecoveredLog, applied: AppliedMark): void {
  const lastIndex = mark.index + entries.length;
  if (applied.index < mark.index) {
    throw new StorageMismatchError(
      `the store has applied entry ${applied.index}, but the log begins after entry ${mark.index}: ` +
        `the store was removed or replaced by an older one. ${mismatchRemedy}`,
    );
  }
  if (applied.index > lastIndex) {
    throw new StorageMismatchError(
      `the store has applied entry ${applied.index}, but the log ends at entry ${lastIndex}: ` +
        `the log was removed or replaced by an older one. ${mismatchRemedy}`,
    );
  }
  const term = applied.index === mark.index ? mark.term : entries[applied.index - mark.index - 1].term;
  if (term !== applied.term) {
    throw new StorageMismatchError(
      `entry ${applied.index} has term ${term} in the log and ${applied.term} in the store: ` +
        `log and store come from different members. ${mismatchRemedy}`,
    );
  }
}
