import { quickPasswords } from '../../../apps/server/src/engine/auth/testing/quick-passwords.js';
import { MemoryBackend } from '../../../apps/server/src/engine/backend/memory-backend.js';
import { type EngineOptions } from '../../../apps/server/src/engine/engine-options.js';
import { createEngine, type Engine } from '../../../apps/server/src/engine/engine.js';
import { type Clock } from '../../../apps/server/src/engine/platform/clock.js';
import { SimulatedDisk } from '../../../apps/server/src/engine/platform/simulated-disk.js';
import { NoPeers } from '../../../apps/server/src/engine/replica/peer-transport.js';
import { type Draw } from '../../simulator/world/fate.js';
import { silentLogger as logger, silentMeter as meter } from '../../simulator/world/silence.js';
import { epochMs, type Time } from './time.js';

export const endpoint = 'http://member:2379';
const peerUrls = ['http://member:2380'];

const options: EngineOptions = {
  directory: '/data',
  name: 'member',
  clusterId: 0xc1n,
  memberId: 1n,
  foundingMembers: [{ id: 1n, name: 'member', peerUrls }],
  peerUrls,
  clientUrls: [endpoint],
  // A single member needs no heartbeats, and they would be most of the events.
  heartbeatMs: 1_000,
  electionMs: 5_000,
  limits: { maxRequestBytes: 1_572_864, maxTxnOps: 128, quotaBackendBytes: 0, minLeaseTtlSeconds: 1 },
  autoCompaction: { mode: 'periodic', retention: 0 },
  watchProgressIntervalMs: 600_000,
  walSegmentBytes: 262_144,
  walBatchBytes: 262_144,
};

/** Starts the production engine as a single member whose disk takes no time and never fails. */
export async function startEngine(time: Time, random: Draw): Promise<Engine> {
  const clock: Clock = {
    now: () => time.now,
    wall: () => epochMs + time.now,
    after: (delayMs, callback) => time.after(delayMs, callback),
    defer: (callback) => void time.after(0, callback),
  };
  const disk = new SimulatedDisk({
    schedule: (_effect, callback) => clock.defer(callback),
    random,
    now: () => time.now,
  });
  const opening = createEngine(
    options,
    {
      ...{ clock, disk, random, logger, meter },
      passwords: quickPasswords,
      openBackend: (directory) =>
        Promise.resolve(
          new MemoryBackend({ clock, poisonsReads: false, snapshots: { disk, directory, logger } }),
        ),
      lockDirectory: () => Promise.resolve({ release: () => Promise.resolve() }),
    },
    new NoPeers(),
  );
  const engine = await time.complete(opening.then((opened) => opened.ready.then(() => opened)));
  if (engine === undefined) throw new Error('the engine did not start');
  return engine;
}
