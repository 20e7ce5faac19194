import { type Since } from '@conclave/center-api';
import { scopesRoot } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { map, startWith } from 'rxjs';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';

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
export class RevisionTimes implements OnModuleInit {
  /** Revisions ascend. The array is replaced on every change, so a search keeps its indexes. */
  private kept: readonly Sample[] = [];

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly jobs: Jobs,
  ) {}

  get samples(): readonly Sample[] {
    return this.kept;
  }

  onModuleInit(): void {
    // A failure leaves a gap, which is reported as an unobserved start.
    this.jobs.add({
      name: 'revision-samples',
      trigger: () =>
        every(this.clock, sampleIntervalMs).pipe(
          startWith(undefined),
          map(() => [undefined]),
        ),
      run: async () => void (await this.sample()),
    });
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
