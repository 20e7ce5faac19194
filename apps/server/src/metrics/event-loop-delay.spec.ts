import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { registerEventLoopDelay } from './event-loop-delay.js';
import { MetricRegistry } from './registry.js';

/** The threshold of `ConclaveOverloaded` for the 99th percentile. */
const alertSeconds = 0.1;

/** An event loop with one interval timer. A timer that becomes due during a stall fires when the stall ends. */
class FakeLoop {
  private samples = 0;
  private now = 0;
  private activeMs = 0;
  private timer = { callback: (): void => undefined, intervalMs: 0, dueAt: Infinity };
  private readonly registry = new MetricRegistry();

  constructor() {
    vi.stubGlobal('setInterval', (callback: () => void, intervalMs: number) => {
      this.timer = { callback, intervalMs, dueAt: this.now + intervalMs };
      return { unref: () => undefined };
    });
    onTestFinished(() => void vi.unstubAllGlobals());
    registerEventLoopDelay(this.registry, { now: () => this.now }, () => this.activeMs);
  }

  /** Returns the number of samples in that time. */
  run(ms: number, utilization = 0): number {
    const before = this.samples;
    for (let step = 0; step < ms; step++) this.stall(1, utilization);
    return this.samples - before;
  }

  /** @param utilization 1 for blocking code, 0 for a process that the operating system has paused. */
  stall(ms: number, utilization = 1): void {
    this.now += ms;
    this.activeMs += ms * utilization;
    if (this.now < this.timer.dueAt) return;
    this.samples++;
    this.timer.dueAt = this.now + this.timer.intervalMs;
    this.timer.callback();
  }

  scrape(): { readonly p99: number; readonly max: number } {
    const family = this.registry.families.get('conclave_event_loop_delay_seconds');
    const sources = family?.kind === 'gauge' ? [...family.sources.values()] : [];
    const p99 = sources.flatMap((read) => [...read()]).find(({ labels }) => labels['quantile'] === '0.99');
    return { p99: p99!.value, max: this.registry.total('conclave_event_loop_delay_max_seconds') };
  }
}

function idleLoop(): FakeLoop {
  const loop = new FakeLoop();
  loop.run(3_000);
  loop.scrape();
  return loop;
}

describe('the event loop delay', () => {
  it('reports each stall once, also one right after a scrape', () => {
    const loop = new FakeLoop();
    for (const stallMs of [120, 223, 0]) {
      loop.stall(10 + stallMs);
      expect(loop.scrape().max).toBeCloseTo(stallMs / 1_000, 3);
    }
  });

  it('is sampled 10 times per second while idle, and 100 times under load', () => {
    const loop = idleLoop();
    expect(loop.run(1_000, 0.02)).toBe(10);
    loop.run(100, 0.2);
    expect(loop.run(5_000, 0.2)).toBe(500);
    loop.run(2_200);
    expect(loop.run(1_000)).toBe(10);
  });

  it.each([0, 50, 99])('reports all of a stall that begins %i ms after an idle sample', (offsetMs) => {
    const loop = idleLoop();
    loop.run(offsetMs);
    loop.stall(120);
    expect(loop.scrape().max).toBeCloseTo(0.12, 3);
    expect(loop.run(1_000)).toBe(100);
  });

  it.each([
    ['blocking code', 1],
    ['pauses of the process', 0],
  ])('exceeds the alert threshold in every scrape, for %s from an idle state', (_, utilization) => {
    const loop = idleLoop();
    for (let scrape = 0; scrape < 3; scrape++) {
      for (let stall = 0; stall < 20; stall++) {
        loop.stall(120, utilization);
        loop.run(600);
      }
      expect(loop.scrape().p99).toBeGreaterThan(alertSeconds);
    }
  });

  it('stays below the alert threshold for a single stall of an idle member', () => {
    const loop = idleLoop();
    loop.run(5_000);
    loop.stall(300);
    const { p99, max } = loop.scrape();
    expect(max).toBeGreaterThan(alertSeconds);
    expect(p99).toBeLessThan(alertSeconds);
  });
});
