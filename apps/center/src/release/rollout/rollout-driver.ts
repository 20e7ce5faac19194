import { type StateView, type Timer } from '@conclave/client';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { combineLatest, map, tap } from 'rxjs';
import { Drivers, type DriverTerm } from '../../platform/jobs/drivers.js';
import { CenterClock, DefectLog, StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows } from '../../platform/store/live-rows.js';
import { isOutage } from '../../platform/store/store-away.js';
import { DrivenRollout, type DrivingContext } from './driven-rollout.js';
import { FleetWatch } from './fleet-watch.js';
import { type RolloutRow } from './rollout-row.js';
import { RolloutRows } from './rollout-rows.js';
import { RolloutSteps } from './rollout-steps.js';

const tickMs = 1_000;
/** Reports within this time lead to one decision. */
const gatherMs = 25;

type Views = readonly [StateView<RolloutRow | undefined>, StateView<LiveRow>, StateView<LiveRow>];

/** Advances all rollouts while this center is their elected driver. */
@Injectable()
export class RolloutDriver implements OnModuleInit {
  constructor(
    private readonly client: StoreClient,
    private readonly drivers: Drivers,
    private readonly rollouts: RolloutRows,
    private readonly rows: LiveRows,
    private readonly steps: RolloutSteps,
    private readonly clock: CenterClock,
    private readonly defects: DefectLog,
  ) {}

  onModuleInit(): void {
    const isNeeded$ = this.rollouts.active$.pipe(map(({ entries }) => entries.size > 0));
    this.drivers.add({ name: 'rollouts', isNeeded$, drive: (term) => this.drive(term) });
  }

  private async drive({ signal, fence }: DriverTerm): Promise<void> {
    if (signal.aborted) return;
    const { clock, steps } = this;
    const fleet = new FleetWatch(this.client, clock);
    const pass = this.passes({ fleet, steps, clock, fence });
    let views: Views | undefined;
    let soon: Timer | undefined;
    const schedule = (): void => {
      if (signal.aborted) return;
      soon ??= clock.setTimer(gatherMs, () => {
        soon = undefined;
        if (views !== undefined && !signal.aborted) pass(views, schedule);
      });
    };
    const tick = (): void => {
      if (signal.aborted) return;
      fleet.probe(signal);
      schedule();
      clock.setTimer(tickMs, tick);
    };
    tick();
    const instances$ = this.rows.views$('instances').pipe(tap((view) => fleet.take(view)));
    await new Promise((resolve, reject) => {
      const watching = combineLatest([
        this.rollouts.active$,
        this.rows.views$('config'),
        instances$,
      ]).subscribe({
        next: (newest) => {
          views = newest;
          schedule();
        },
        error: reject,
      });
      signal.addEventListener('abort', () => resolve(watching.unsubscribe()), { once: true });
    });
  }

  /** Rollouts advance concurrently, so a slow promotion does not delay another rollout's abort. */
  private passes(context: DrivingContext): (views: Views, again: () => void) => void {
    const driven = new Map<string, DrivenRollout>();
    return ([{ entries }, config], again) => {
      for (const key of driven.keys()) if (!entries.has(key)) driven.delete(key);
      for (const { key, value: row, modRevision: revision } of entries.values()) {
        if (row === undefined) continue;
        const rollout = driven.get(key) ?? new DrivenRollout(context, row);
        driven.set(key, rollout);
        rollout.advance({ row, revision }, config).then(
          (hasWritten) => hasWritten && again(),
          (error: unknown) => isOutage(error) || this.defects.report(error),
        );
      }
    };
  }
}
