import { type ClientMemory, type PortStats, type ServerStats } from '@conclave/grpc';
import { type MetricRegistry, type Sample } from './registry.js';

/** What tells how many clients a member has, and what it does about too many. */
export interface AdmissionSources {
  readonly memory: ClientMemory;
  grpc(): ServerStats;
  /** The counters of the client ports, by URL. */
  ports(): ReadonlyMap<string, PortStats>;
}

/** Registers the metrics of everything that is refused, ended or waits because there is too much of it. */
export function registerAdmissionMetrics(registry: MetricRegistry, sources: AdmissionSources): void {
  const { memory } = sources;
  registry.observed(
    'conclave_client_memory_bytes',
    'Memory used by unread responses and incomplete requests.',
    () => memory.used,
  );
  registry.observed('conclave_client_memory_max_bytes', 'The limit of that memory.', () => memory.maxBytes);
  registry.observedCounter(
    'conclave_clients_ended_for_memory_total',
    'Connections that were closed because they had held that memory the longest.',
    () => memory.ended,
  );
  registry.observed(
    'conclave_grpc_connections_resting',
    'Connections that are throttled in favor of others.',
    () => sources.grpc().connectionsResting,
  );
  registry.observedCounter(
    'conclave_grpc_idle_connections_ended_total',
    'Idle gRPC connections that were closed to make room for new ones.',
    () => sources.grpc().connectionsDisplaced,
  );
  registry.observed('conclave_connections_undecided', 'Connections that have not sent anything yet.', () =>
    [...sources.ports().values()].reduce((sum, { pending }) => sum + pending, 0),
  );
  registry.collected(
    'counter',
    'conclave_connections_closed_early_total',
    'Connections that were closed before their first request, by reason.',
    () => closedEarly([...sources.ports().values()]),
  );
}

function closedEarly(ports: readonly PortStats[]): Sample[] {
  const sum = (reason: string, read: (port: PortStats) => number): Sample => ({
    labels: { reason },
    value: ports.reduce((total, port) => total + read(port), 0),
  });
  return [
    sum('displaced', ({ displaced }) => displaced),
    sum('full', ({ refused }) => refused),
    sum('silent', ({ timedOut }) => timedOut),
    sum('garbage', ({ garbage }) => garbage),
  ];
}
