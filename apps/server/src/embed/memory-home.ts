import { openCredentials } from '../credentials/member-credentials.js';
import { MemoryBackend } from '../engine/backend/memory-backend.js';
import { NodeClock } from '../engine/platform/node-clock.js';
import { NodeRandom } from '../engine/platform/node-random.js';
import { SimulatedDisk } from '../engine/platform/simulated-disk.js';
import { deriveFoundingIdentity } from '../options/identity.js';
import { OptionsError } from '../options/options-error.js';
import { foundingRequirement } from '../start/authentication-requirement.js';
import { type MemberHome, type OpenHome } from '../start/member-home.js';

const mebibyte = 1024 * 1024;

/**
 * Keeps the state of a member in memory, so it is gone with the process. The log is on a disk in memory, and
 * the store is the memory twin of LMDB. The engine runs as on any other disk, only without waiting.
 */
export const openMemoryHome: OpenHome = (options, { logger, registry }): Promise<MemberHome> => {
  if (options.backupDir !== '') {
    const problem = 'an in-memory member cannot be backed up; set a data directory';
    return Promise.reject(new OptionsError([{ subject: '--backup-dir', given: options.backupDir, problem }]));
  }
  const clock = new NodeClock();
  const random = new NodeRandom();
  const disk = new SimulatedDisk({
    schedule: (_effect, callback) => clock.defer(callback),
    random,
    now: () => clock.now(),
  });
  const credentials = openCredentials(options);
  const { initialMembers, name, initialClusterToken: clusterToken } = options;
  const { clusterId, memberId, members } = deriveFoundingIdentity(initialMembers, name, clusterToken);
  return Promise.resolve({
    platform: {
      clock,
      disk,
      random,
      logger,
      meter: registry,
      ...credentials,
      openBackend: (directory) =>
        Promise.resolve(
          new MemoryBackend({ clock, poisonsReads: false, snapshots: { disk, directory, logger } }),
        ),
      lockDirectory: () => Promise.resolve({ release: () => Promise.resolve() }),
      close: async () => {
        await credentials.passwords.close();
        await disk.close();
      },
    },
    membership: {
      identity: { clusterId, memberId, clusterToken, ...foundingRequirement(options) },
      foundingMembers: members,
      others: new Map(),
    },
    // Segments are filled with zeros in advance, so large ones would take memory.
    storage: { walSegmentBytes: mebibyte, walBatchBytes: mebibyte },
  });
};
