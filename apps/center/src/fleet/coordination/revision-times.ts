import { type Since } from '@conclave/center-api';
import { isConclaveError, type Timer } from '@conclave/client';
import { scopesRoot } from '@conclave/config-model';
import { Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';

/** The store was at this revision at both times. */
export interface Sample {
  readonly revision: bigint;
  readonly firstAt: number;
  readonly lastAt: number;
}

export const sampleIntervalMs = 5_000;
/** A change between two samples this close counts as observed. */
const observedGapMs = 6_000;
const samplesMax = 4_096;

/**
 * Maps revisions to times. With it, a read at an old revision shows who held a lock at that time, so the center
 * watches no lock. The cost is one read of a missing key per interval, whatever the lock traffic.
 */
@Injectable()
export class RevisionTimes implements OnModuleInit, OnApplicationShutdown {
  /** Revisions ascend. The array is replaced on every change, so a search keeps its indexes. */
  private kept: readonly Sample[] = [];
  private timer: Timer | undefined;
  private isStopped = false;

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
  ) {}

  get samples(): readonly Sample[] {
    return this.kept;
  }

  onModuleInit(): void {
    void this.sampleRegularly();
  }

  onApplicationShutdown(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  /** Returns the current revision, which has a sample afterwards. */
  async sample(): Promise<bigint> {
    const before = this.kept.at(-1)?.revision ?? 0n;
    const { revision } = await this.client.kv.range(scopesRoot, { countOnly: true });
    // The read is linearizable, so a lower revision means that the store was replaced.
    if (revision < before) this.kept = [];
    const at = this.clock.wall();
    const last = this.kept.at(-1);
    if (last === undefined || revision > last.revision) {
      this.kept = [...thinned(this.kept), { revision, firstAt: at, lastAt: at }];
    } else if (revision === last.revision) this.kept = this.kept.with(-1, { ...last, lastAt: at });
    return revision;
  }

  /** Since when a key with this create revision exists. */
  created(revision: bigint): Since {
    return this.sinceOf(this.kept, firstIndexFrom(this.kept, revision));
  }

  /** The start of a state that was first seen at this sample, and was absent at the one before. */
  sinceOf(samples: readonly Sample[], index: number): Since {
    const at = samples[index]?.firstAt ?? this.clock.wall();
    const before = samples[index - 1];
    return { at, isStartObserved: before !== undefined && at - before.lastAt <= observedGapMs };
  }

  private async sampleRegularly(): Promise<void> {
    try {
      await this.sample();
    } catch (error) {
      // Any other failure leaves a gap, which is reported as an unobserved start.
      if (isConclaveError(error) && error.code === 'closed') return;
    }
    if (!this.isStopped)
      this.timer = this.clock.setTimer(sampleIntervalMs, () => void this.sampleRegularly());
  }
}

/** The index of the first sample at or after a revision; the length when there is none. */
export function firstIndexFrom(samples: readonly Sample[], revision: bigint): number {
  let [low, high] = [0, samples.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (samples[middle]!.revision >= revision) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Halves the resolution of the older half. The first sample stays. */
function thinned(samples: readonly Sample[]): readonly Sample[] {
  if (samples.length < samplesMax) return samples;
  return samples.filter((_, index) => index % 2 === 0 || index > samplesMax / 2);
}
