import { type AppRequests, type RequestSummary } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { Chart } from '../../parts/chart.js';
import { useTexts } from '../../texts/texts.js';
import { type Place } from './evidence-texts.js';
import { type ChangeTimes, workSamples } from './work-samples.js';

/** The SDK does not distinguish longer times. */
const highestBoundMs = 3_000;

const percentageOf =
  (field: 'serverErrors' | 'otherFailures') =>
  (summary: RequestSummary): number | undefined =>
    summary.requests === 0 ? undefined : (100 * summary[field]) / summary.requests;

function formatPercentage(value: number, language: string): string {
  return new Intl.NumberFormat(language, { style: 'percent', maximumFractionDigits: 1 }).format(value / 100);
}

function formatLatency(ms: number, language: string): string {
  return `${ms > highestBoundMs ? '>' : '≤'} ${new Intl.NumberFormat(language).format(Math.min(ms, highestBoundMs))} ms`;
}

const charts = [
  { name: 'serverErrors', valueOf: percentageOf('serverErrors'), format: formatPercentage },
  { name: 'otherFailures', valueOf: percentageOf('otherFailures'), format: formatPercentage },
  { name: 'latency', valueOf: ({ p95Ms }: RequestSummary) => p95Ms, format: formatLatency },
] as const;

interface Props extends ChangeTimes {
  readonly apps: readonly AppRequests[];
  readonly place: Place;
}

/** The work of each app, from before a change to its latest count. A chart of other failures needs some. */
export function WorkCharts({ apps, place, changedAt, rolledBackAt = Infinity }: Props): ReactElement[] {
  const { say } = useTexts();
  const series = [
    { field: 'canaries', label: say(place === 'canary' ? 'rolloutCanaries' : 'chartLatest') },
    ...(place === 'canary' ? [{ field: 'others', label: say('requestsOthers') } as const] : []),
  ] as const;
  const markers = [
    { at: changedAt, label: say(`chartChange_${place}`) },
    { at: rolledBackAt, label: say('chartRollback') },
  ];
  return apps
    .filter(({ canaries }) => canaries.requests > 0)
    .map((work) => (
      <div key={work.app} className="report-charts">
        {charts
          .filter(({ name }) => name !== 'otherFailures' || work.canaries.otherFailures > 0)
          .map(({ name, valueOf, format }) => (
            <Chart
              key={name}
              title={say(`requestsChart_${name}`, { app: work.app })}
              metrics={workSamples(work, { changedAt, rolledBackAt }, valueOf)}
              startLabel={say(work.before === undefined ? 'chartNoPast' : 'chartPast')}
              {...{ series, format, markers }}
            />
          ))}
      </div>
    ));
}
