import { type Lease, type StateView } from '@conclave/client';
import { parseCenterKey, currentKey, trialKey } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { combineLatest, map } from 'rxjs';
import { centerActor } from '../../platform/audit-log/audit-entry.js';
import { type JobQueue, Jobs } from '../../platform/jobs/jobs.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { TrialEndings } from './trial-endings.js';
import { triedKey, triedNamespaces } from './trial-rows.js';
import { type StartedTrial } from './trial-starts.js';

/** How long a trial remains after its center has ended. */
const leaseTtl = '10s';

interface KeptTrial {
  readonly lease: Lease;
  /** The revision at which the row of the trial was written. */
  readonly revision: bigint;
}

/** `ended`: its row is gone, so only its lease is left. `superseded`: a release or its lease has removed its drafts. */
interface TrialTask {
  readonly key: string;
  readonly cause: 'ended' | 'superseded' | 'time-over';
}

/**
 * Renews the leases of the trials that this center has started, each until its time is over. It also ends
 * trials that are over for other reasons, including those of other centers.
 *
 * Invariant: a lease is renewed exactly as long as its trial is in `kept`, which is keyed by the trial's row.
 */
@Injectable()
export class TrialLeases implements OnModuleInit {
  private readonly kept = new Map<string, KeptTrial>();
  private queue: JobQueue<TrialTask> | undefined;

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly endings: TrialEndings,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    const views$ = combineLatest([this.rows.views$('trials'), this.rows.views$('config')]);
    this.queue = this.jobs.add<TrialTask>({
      name: 'trials',
      trigger: () =>
        views$.pipe(map(([trials, config]) => [...superseded(trials, config), ...this.ended(trials)])),
      // The end of a trial replaces its timer, but an attempt to end it that may fail does not.
      keyOf: ({ key, cause }) => (cause === 'superseded' ? `${key} ${cause}` : key),
      run: (task) => this.finish(task),
    });
  }

  grant(): Promise<Lease> {
    return this.client.leases.grant({ ttl: leaseTtl });
  }

  keep(env: string, { trial, row, revision }: StartedTrial, lease: Lease): void {
    const key = trialKey(env, trial);
    this.kept.set(key, { lease, revision });
    this.queue?.pushAfter(row.until - row.startedAt, { key, cause: 'time-over' });
  }

  private ended(trials: StateView<LiveRow>): readonly TrialTask[] {
    return [...this.kept]
      .filter(([key, { revision }]) => trials.revision >= revision && !trials.entries.has(key))
      .map(([key]) => ({ key, cause: 'ended' }));
  }

  private async finish({ key, cause }: TrialTask): Promise<void> {
    const name = parseCenterKey(key);
    try {
      if (cause === 'ended' || name?.kind !== 'trial') return;
      await this.endings.end(name.env, name.trial, centerActor, cause === 'time-over' ? cause : undefined);
    } finally {
      // The instance returns to the current release even if the end cannot be written.
      const kept = this.kept.get(key);
      this.kept.delete(key);
      await kept?.lease.revoke();
    }
  }
}

function superseded(trials: StateView<LiveRow>, config: StateView<LiveRow>): readonly TrialTask[] {
  return [...trials.entries.values()].flatMap(({ key: rowKey, value, modRevision }) => {
    // A view from before the trial began cannot show that it is over.
    if (config.revision < modRevision) return [];
    const isOver = ofKind([value], 'trial').some(({ key, row }) =>
      triedNamespaces(key.env, row).some((id) => {
        const released = config.entries.get(currentKey(id))?.modRevision ?? 0n;
        return released > modRevision || !config.entries.has(triedKey(id, row.instance));
      }),
    );
    return isOver ? [{ key: rowKey, cause: 'superseded' } as const] : [];
  });
}
