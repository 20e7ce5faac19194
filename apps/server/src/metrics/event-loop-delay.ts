import { createHistogram, performance } from 'node:perf_hooks';
import { type Clock } from '../engine/platform/clock.js';
import { type MetricRegistry } from './registry.js';

const nanosecondsPerSecond = 1e9;
const busyIntervalMs = 10;
/** Waking up is most of an idle member's CPU time. A stall that `ConclaveOverloaded` counts still spans a sample. */
const idleIntervalMs = 100;
/** A delay of this length ends idleness, and so does this much work within one idle interval. */
const activityMs = 10;
/** Stalls that raise the 99th percentile are at most a second apart, so all but the first are sampled at the full rate. */
const idleAfterMs = 2_000;

/** The milliseconds that the event loop has spent outside of waiting for events. */
type ActiveTime = () => number;

/** Records how late a timer fires, at a lower rate while the process is idle. */
class DelaySampler {
  readonly delays = createHistogram();
  private timer: NodeJS.Timeout | undefined;
  private intervalMs = 0;
  private sampledAt: number;
  private busyAt: number;
  /** The start of the period whose work is being added up. It lasts for one idle interval. */
  private period: { readonly at: number; readonly activeMs: number };

  constructor(
    private readonly clock: Pick<Clock, 'now'>,
    private readonly activeMs: ActiveTime,
  ) {
    this.sampledAt = this.busyAt = clock.now();
    this.period = { at: this.sampledAt, activeMs: activeMs() };
    this.sampleEvery(busyIntervalMs);
  }

  stop(): void {
    clearInterval(this.timer);
  }

  private sampleEvery(intervalMs: number): void {
    if (intervalMs === this.intervalMs) return;
    this.stop();
    this.intervalMs = intervalMs;
    // Node's own monitor restarts after a reset, and so misses a stall that follows a scrape.
    this.timer = setInterval(() => this.sample(), intervalMs).unref();
  }

  private sample(): void {
    const now = this.clock.now();
    const delayMs = now - this.sampledAt - this.intervalMs;
    const isIdle = this.intervalMs === idleIntervalMs;
    const isLate = delayMs >= activityMs;
    const workMs = isIdle || now - this.period.at >= idleIntervalMs ? this.endPeriod(now) : 0;
    this.sampledAt = now;
    // An idle sample stands for several, so that the percentiles do not depend on the rate.
    if (!isLate) this.record(delayMs, this.intervalMs / busyIntervalMs);
    // The timer misses the part of a stall before it was due. In an idle process, all the work is that stall.
    else this.record(isIdle ? Math.max(delayMs, workMs) : delayMs, 1);
    if (isLate || workMs >= activityMs) this.busyAt = now;
    this.sampleEvery(now - this.busyAt < idleAfterMs ? busyIntervalMs : idleIntervalMs);
  }

  /** Returns the milliseconds of work in the period. */
  private endPeriod(now: number): number {
    const before = this.period.activeMs;
    this.period = { at: now, activeMs: this.activeMs() };
    return this.period.activeMs - before;
  }

  private record(delayMs: number, times: number): void {
    const nanoseconds = Math.max(1, Math.round(delayMs * 1e6));
    for (let count = 0; count < times; count++) this.delays.record(nanoseconds);
  }
}

/**
 * Measures the delay of the event loop. A blocked loop delays heartbeats, and that can cause elections. Each
 * scrape shows the delays since the previous one, so a spike appears once and is not averaged away.
 *
 * @returns a function that stops measuring.
 */
export function registerEventLoopDelay(
  registry: MetricRegistry,
  clock: Pick<Clock, 'now'>,
  activeMs: ActiveTime = () => performance.eventLoopUtilization().active,
): () => void {
  const sampler = new DelaySampler(clock, activeMs);
  const { delays } = sampler;
  const help = 'Delay of the event loop since the previous scrape, in seconds.';
  const quantile =
    (q: number): (() => number) =>
    () =>
      delays.count === 0 ? 0 : delays.percentile(q) / nanosecondsPerSecond;
  registry.observed('conclave_event_loop_delay_seconds', help, quantile(50), { quantile: '0.5' });
  registry.observed('conclave_event_loop_delay_seconds', help, quantile(90), { quantile: '0.9' });
  registry.observed('conclave_event_loop_delay_seconds', help, quantile(99), { quantile: '0.99' });
  registry.observed(
    'conclave_event_loop_delay_max_seconds',
    'Longest delay since the previous scrape, in seconds.',
    () => {
      const longest = delays.count === 0 ? 0 : delays.max / nanosecondsPerSecond;
      delays.reset();
      return longest;
    },
  );
  return () => sampler.stop();
}
