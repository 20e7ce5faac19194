import { type Clock as ClientClock, type Held, type TransportFactory } from '@conclave/client';
import { type AppliedMark } from '../../../apps/server/src/engine/backend/backend.js';
import { type MemoryBackend } from '../../../apps/server/src/engine/backend/memory-backend.js';
import { type Clock } from '../../../apps/server/src/engine/platform/clock.js';
import { type Disk } from '../../../apps/server/src/engine/platform/disk.js';
import { type DiskModel } from '../../../apps/server/src/engine/platform/simulated-disk-model.js';
import { type WorkerProcess } from '../workers/worker-process.js';
import { type Profile } from '../world/profile.js';

/**
 * A known mistake. It is planted between the engine and its surroundings, so that the member behaves as if it
 * had the mistake itself. The simulator must find each of them.
 */
export interface PlantedBug {
  readonly name: string;
  /** What a member with this mistake does, and where it happened before. */
  readonly story: string;
  /** The number of members in the cluster. Default 1. */
  readonly members?: number;
  /** The fixed parts of the world's profile. The rest is drawn. */
  readonly profile?: Partial<Profile>;
  /** The property whose check must find it. Default: any. */
  readonly violates?: string;
  /** The first seed of the quick search, a little before a seed that shows the mistake. Default 1. */
  readonly quickFrom?: number;
  /** Changes the disk that the engine sees. */
  disk?(disk: Disk): Disk;
  clock?(clock: Clock): Clock;
  /** Changes the store that a restarted engine finds. */
  restart?(restarted: RestartedStore): MemoryBackend;
  /** Changes the files that a restarted engine finds. */
  media?(files: DiskModel): void;
  /** Changes where a client resumes a watch. */
  resumeRevision?(next: number, headerRevision: number): number;
  /** Changes the network that the production client sees. */
  transports?(transports: TransportFactory, clock: ClientClock): TransportFactory;
  /** Called when a hold with `maxHold` begins. */
  limitedHold?(process: WorkerProcess, held: Held, maxHoldMs: number): void;
  /** Changes an encoded transaction of an exit. */
  exitRequest?(request: Uint8Array): Uint8Array;
}

/** Makes the store of the next process. */
export interface RestartedStore {
  /**
   * Must be called once. `choose` gets the boundaries that may have survived, oldest first. Without it the
   * choice is random.
   */
  crash(choose?: (boundaries: readonly AppliedMark[]) => number): MemoryBackend;
  empty(): MemoryBackend;
}
