import { type IncomingMessage, type ServerResponse } from 'node:http';
import { type INestApplicationContext } from '@nestjs/common';
import { retry, startWith, Subscription } from 'rxjs';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, DefectLog } from '../../platform/runtime/runtime.js';
import { after, every } from '../../platform/runtime/timing.js';
import { Collector } from './collector.js';
import { centerMetrics, type CenterSample, sample } from './metric-catalogue.js';
import { StateSamples } from './state-samples.js';

const refreshMs = 5_000;
const subjects = ['rollouts', 'webhooks', 'keyring', 'instances', 'schedules'] as const;
const statusClasses = [2, 3, 4, 5];

/** The metrics of one center. They are collected in the background, so a scrape never waits for the store. */
export class CenterMetrics {
  private readonly requests = { read: new Map<number, number>(), write: new Map<number, number>() };
  private readonly running = new Subscription();
  private readonly startedAt: number;
  private collectors: readonly Collector[] = [];

  constructor(private readonly app: INestApplicationContext) {
    this.startedAt = app.get(CenterClock).wall();
  }

  /** Call it after the application is initialized. */
  start(): void {
    const [clock, log] = [this.app.get(CenterClock), this.app.get(DefectLog)];
    const state = new StateSamples(this.app);
    this.collectors = subjects.map((name) => new Collector(name, () => state[name](), log));
    // The rollouts collector meets the same errors, and reports them.
    this.running.add(state.failureTimes$.pipe(retry({ delay: () => after(clock, refreshMs) })).subscribe());
    const due$ = every(clock, refreshMs).pipe(startWith(undefined));
    this.running.add(due$.subscribe(() => this.collectors.forEach((each) => void each.refresh())));
  }

  stop(): void {
    this.running.unsubscribe();
  }

  countRequest({ url, method }: IncomingMessage, response: ServerResponse): void {
    if (url?.startsWith('/api/') !== true) return;
    const counts = this.requests[method === 'GET' || method === 'HEAD' ? 'read' : 'write'];
    response.once('finish', () => {
      const status = Math.floor(response.statusCode / 100);
      counts.set(status, (counts.get(status) ?? 0) + 1);
    });
  }

  /** The Prometheus text format. Only a standalone center is scraped, so prom-client is loaded on demand. */
  async render(): Promise<string> {
    const { AggregatorRegistry } = await import('prom-client');
    const samples = this.samples();
    const metrics = Object.entries(centerMetrics).map(([name, [type, help]]) => {
      return { name, help, type, aggregator: 'first', values: samples.filter((each) => each.name === name) };
    });
    return AggregatorRegistry.aggregate([metrics]).metrics();
  }

  samples(): readonly CenterSample[] {
    const jobs = this.app.get(Jobs).statuses();
    return [
      sample('conclave_center_up', 1),
      sample('conclave_center_start_time_seconds', this.startedAt / 1_000),
      ...Object.entries(this.requests).flatMap(([kind, counts]) =>
        statusClasses.map((status) =>
          sample('conclave_center_requests_total', counts.get(status) ?? 0, { kind, code: `${status}xx` }),
        ),
      ),
      ...jobs.map(({ name, state }) =>
        sample('conclave_center_job_failing', Number(state === 'failing'), { name }),
      ),
      ...this.collectors.flatMap((each) => each.samples()),
    ];
  }
}
