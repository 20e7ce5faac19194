import { type PromRegistryLike } from '../../telemetry/prometheus-meter.js';
import { type Connections } from '../module/connections.js';
import { type ApplicationMetric, applicationMetrics } from './application-metrics.js';
import { type PromClient } from './metrics-options.js';

/** The applications whose metrics are in each registry. All copies of the package share this map. */
function published(): WeakMap<PromRegistryLike, Set<Connections>> {
  const key = Symbol.for('@conclave/client/nest/published-applications');
  const holder = globalThis as unknown as Record<
    symbol,
    WeakMap<PromRegistryLike, Set<Connections>> | undefined
  >;
  return (holder[key] ??= new WeakMap());
}

/** Adds the metrics of an application to a registry. Returns a function that removes them. */
export function publishApplication(
  connections: Connections,
  registry: PromRegistryLike,
  prom: PromClient,
): () => void {
  const applications = published().get(registry) ?? new Set<Connections>();
  published().set(registry, applications.add(connections));
  // Tests often clear the registry between two applications.
  for (const metric of applicationMetrics)
    if (registry.getSingleMetric(metric.name) === undefined) declare(metric, registry, applications, prom);
  return () => applications.delete(connections);
}

function declare(
  { name, kind, help, labels, samples }: ApplicationMetric,
  registry: PromRegistryLike,
  applications: ReadonlySet<Connections>,
  prom: PromClient,
): void {
  const Metric = kind === 'gauge' ? prom.Gauge : prom.Counter;
  new Metric({
    name,
    help,
    labelNames: [...labels],
    registers: [registry] as unknown as never[],
    async collect() {
      const all = await Promise.all([...applications].map(samples));
      this.reset();
      for (const { labels: of, value } of all.flat()) this.inc({ ...of }, value);
    },
  });
}
