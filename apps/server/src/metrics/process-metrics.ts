import { readdirSync, readFileSync } from 'node:fs';
import { createHistogram } from 'node:perf_hooks';
import { type Clock } from '../engine/platform/clock.js';
import { type MetricRegistry } from './registry.js';

const nanosecondsPerSecond = 1e9;
/** The event loop is looked at this often. */
const intervalMs = 10;

/**
 * Registers the metrics of the process under Prometheus' usual names. Dashboards and etcdctl's `check` read
 * them.
 */
export function registerProcessMetrics(registry: MetricRegistry, startedAtUnixSeconds: number): void {
  registry.observedCounter(
    'process_cpu_seconds_total',
    'Total user and system CPU time spent in seconds.',
    () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    },
  );
  registry.observed('process_resident_memory_bytes', 'Resident memory size in bytes.', () =>
    process.memoryUsage.rss(),
  );
  registry.observed(
    'process_start_time_seconds',
    'Start time of the process since unix epoch in seconds.',
    () => startedAtUnixSeconds,
  );
  registry.observed(
    'nodejs_heap_size_used_bytes',
    'Bytes of the JavaScript heap in use.',
    () => process.memoryUsage().heapUsed,
  );
  registry.observed(
    'nodejs_heap_size_total_bytes',
    'Bytes of the JavaScript heap.',
    () => process.memoryUsage().heapTotal,
  );
  registry.observed(
    'nodejs_external_memory_bytes',
    'Bytes outside the JavaScript heap that its objects hold.',
    () => process.memoryUsage().external,
  );
  if (process.platform === 'linux') {
    registry.observed(
      'process_open_fds',
      'Number of open file descriptors.',
      () => readdirSync('/proc/self/fd').length - 1,
    );
    registry.observed('process_max_fds', 'Maximum number of open file descriptors.', maxOpenFiles);
    registry.observed('process_virtual_memory_bytes', 'Virtual memory size in bytes.', virtualMemoryBytes);
  }
}

function maxOpenFiles(): number {
  const match = /^Max open files\s+(\d+|unlimited)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
  return match?.[1] === undefined || match[1] === 'unlimited' ? Number.POSITIVE_INFINITY : Number(match[1]);
}

function virtualMemoryBytes(): number {
  const match = /^VmSize:\s+(\d+) kB/m.exec(readFileSync('/proc/self/status', 'utf8'));
  return Number(match?.[1] ?? 0) * 1024;
}

/**
 * Measures the delay of the event loop. A blocked loop delays heartbeats, and that can cause elections. Each
 * scrape shows the delays since the previous one, so a spike appears once and is not averaged away.
 *
 * @returns a function that stops measuring.
 */
export function registerEventLoopDelay(registry: MetricRegistry, clock: Pick<Clock, 'now'>): () => void {
  const delays = createHistogram();
  let last = clock.now();
  // Node's own monitor begins anew after a reset, and so misses a block that follows a scrape.
  const timer = setInterval(() => {
    const now = clock.now();
    delays.record(Math.max(1, Math.round((now - last - intervalMs) * 1e6)));
    last = now;
  }, intervalMs).unref();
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
  return () => clearInterval(timer);
}
