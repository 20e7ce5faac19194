import { type MemberCredentials } from '../credentials/member-credentials.js';
import { checkLmdbSnapshot } from '../engine/damage/snapshot-check.js';
import { type EnginePlatform } from '../engine/engine-storage.js';
import { LmdbBackend } from '../engine/backend/lmdb-backend.js';
import { DirectoryLock } from '../engine/platform/directory-lock.js';
import { type Logger } from '../engine/platform/logger.js';
import { type Meter } from '../engine/platform/meter.js';
import { NodeClock } from '../engine/platform/node-clock.js';
import { NodeRandom } from '../engine/platform/node-random.js';
import { type StorageThreads } from './storage-threads.js';

/** The address space of the store without a quota. A member cannot reasonably hold more. */
const unlimitedBytes = 64 * 1024 ** 3;
const gibibyte = 1024 ** 3;
/**
 * The limit for the address space of one store. Several may be open at once, and a process has 128 TiB of
 * addresses (x86-64).
 */
const largestMapBytes = 16 * 1024 ** 4;

/** A platform that can be closed. The threads of the disk keep the process alive until then. */
export interface NodePlatform extends EnginePlatform {
  readonly passwords: MemberCredentials['passwords'];
  close(): Promise<void>;
}

/**
 * Makes the platform of the engine on the real machine. @param quotaBytes the quota of the store; undefined
 * without one.
 */
export function createNodePlatform(
  quotaBytes: number | undefined,
  credentials: MemberCredentials,
  threads: StorageThreads,
  logger: Logger,
  meter: Meter,
): NodePlatform {
  const clock = new NodeClock();
  const { disk, flush: flushThread } = threads;
  const mapBytes =
    quotaBytes === undefined ? unlimitedBytes : Math.min(2 * quotaBytes + gibibyte, largestMapBytes);
  return {
    clock,
    disk,
    random: new NodeRandom(),
    logger,
    meter,
    ...credentials,
    openBackend: (directory, clusterId) =>
      LmdbBackend.start({ directory, clusterId, mapBytes, clock, disk, logger, flushThread }),
    checkSnapshot: checkLmdbSnapshot,
    lockDirectory: (directory) => DirectoryLock.acquire(directory, logger),
    close: async () => {
      await credentials.passwords.close();
      await threads.close();
    },
  };
}
