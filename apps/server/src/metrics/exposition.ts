import { AggregatorRegistry, prometheusContentType } from 'prom-client';
import { type Family, type LabelledHistogram, type MetricRegistry, type Sample } from './registry.js';

/**
 * Renders a registry in the text format of Prometheus. This module loads prom-client. So it is imported at
 * the first scrape, and never delays the start.
 */
export class Exposition {
  readonly contentType = prometheusContentType;

  constructor(private readonly source: MetricRegistry) {}

  /** prom-client's `Histogram` accepts only single observations, whereas `aggregate` accepts the counts of buckets. */
  async render(): Promise<string> {
    const metrics = [...this.source.families.values()].map((family) => {
      const { name, help, kind } = family;
      return { name, help, type: kind, aggregator: 'first', values: collect(family) };
    });
    return AggregatorRegistry.aggregate([metrics]).metrics();
  }
}

function collect(family: Family): readonly Sample[] {
  return family.kind === 'histogram'
    ? [...family.series.values()].flatMap((series) => histogramValues(family.name, series))
    : [...family.sources.values()].flatMap((source) => [...source()]);
}

interface HistogramValue extends Sample {
  readonly metricName: string;
}

function histogramValues(name: string, { labels, histogram }: LabelledHistogram): HistogramValue[] {
  const values: HistogramValue[] = [];
  let cumulative = 0;
  histogram.bounds.forEach((bound, bucket) => {
    cumulative += histogram.counts[bucket] as number;
    values.push({
      metricName: `${name}_bucket`,
      labels: { ...labels, le: String(bound) },
      value: cumulative,
    });
  });
  values.push({ metricName: `${name}_bucket`, labels: { ...labels, le: '+Inf' }, value: histogram.count });
  values.push({ metricName: `${name}_sum`, labels, value: histogram.sum });
  values.push({ metricName: `${name}_count`, labels, value: histogram.count });
  return values;
}
