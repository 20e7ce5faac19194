import { readSection } from './markdown.js';

export interface DocumentedMetric {
  readonly name: string;
  readonly type: string;
  /** True when the metric appears only after its first event, or needs an option. */
  readonly isLate: boolean;
}

/** The metrics in the manual's tables, and in the lists below them. */
export function documentedMetrics(): readonly DocumentedMetric[] {
  const page = readSection('docs/operations/monitoring.md', 'Metrics');
  const rows = [...page.matchAll(/^\| `(\w+)`( †|) \| (\w+) \| \S/gm)].map(([, name, late, type]) => ({
    name,
    type,
    isLate: late !== '',
  }));
  const listed = [...page.matchAll(/^- (Counter|Gauge|Histogram)s: ((?:`\w+`,?\s+)+)/gm)].flatMap(
    ([, type, names]) =>
      [...names.matchAll(/\w+/g)].map(([name]) => ({ name, type: type.toLowerCase(), isLate: false })),
  );
  return [...rows, ...listed];
}
