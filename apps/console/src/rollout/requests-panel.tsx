import {
  type AppRequests,
  type RequestFinding,
  type RequestRatio,
  type RequestSummary,
  type Rollout,
} from '@conclave/center-api';
import { type ReactElement } from 'react';
import { Chart } from '../parts/chart.js';
import { type Say, useTexts } from '../texts/texts.js';

/** The requests of a rollout's canaries, next to those of other instances. */
export function RequestsPanel({ rollout }: { readonly rollout: Rollout }): ReactElement | null {
  const { say } = useTexts();
  const { requests, expectErrors } = rollout;
  const { apps = [], findings = [] } = requests ?? {};
  if (apps.length + findings.length === 0 && expectErrors === undefined) return null;
  return (
    <section className="rollout-requests" aria-label={say('requestsTitle')}>
      <div className="panel">
        <h2>{say('requestsTitle')}</h2>
        <div className="list">
          {expectErrors !== undefined && (
            <div className="dim rollout-wrap">{say('requestsExpected', { reason: expectErrors })}</div>
          )}
          {findings.map((finding, at) => (
            <div key={at}>
              <span className={`dot ${finding.effect === 'stops' ? 'bad' : 'warn'}`} />
              <span className="grow rollout-wrap">
                <strong>{findingText(finding, say)}</strong>
                {finding.effect !== 'stops' && (
                  <span className="small dim"> {say(`requestsEffect_${finding.effect}`)}</span>
                )}
              </span>
            </div>
          ))}
          {apps.flatMap((each) =>
            totalsOf(each, say).map((line, at) => (
              <div key={`${each.app} ${at}`} className="rollout-wrap">
                {line}
              </div>
            )),
          )}
        </div>
      </div>
      {apps.map(
        (each) => each.canaries.requests > 0 && <Charts key={each.app} {...each} rollout={rollout} />,
      )}
    </section>
  );
}

function findingText({ signal, comparison }: RequestFinding, say: Say): string {
  if (comparison === undefined) return say('requestsOtherApp');
  const { route = say('requestsAllRoutes'), slowerThanMs: ms = 0, canary, others, past } = comparison;
  const ratio = ({ affected, total }: RequestRatio): string => say('requestsRatio', { affected, total });
  const text = say(`requestsFinding_${comparison.ignoresNotFound ? 'rejected' : signal}`, {
    route,
    canary: ratio(canary),
    ms,
  });
  if (others !== undefined) return say('requestsElsewhere', { text, baseline: ratio(others) });
  return past === undefined ? text : say('requestsBefore', { text, baseline: ratio(past) });
}

function totalsOf({ app, isExercised, canaries, others }: AppRequests, say: Say): readonly string[] {
  if (!isExercised) return [say('requestsNotExercised', { app, requests: canaries.requests })];
  const summary = ({ requests, serverErrors, otherFailures }: RequestSummary): string =>
    say('requestsSummary', { requests, serverErrors, otherFailures });
  const elsewhere = others.requests === 0 ? say('requestsNoOthers') : summary(others);
  return [
    say('requestsOnCanaries', { app, summary: summary(canaries) }),
    say('requestsOnOthers', { summary: elsewhere }),
  ];
}

const percentageOf =
  (field: 'serverErrors' | 'otherFailures') =>
  (summary: RequestSummary): number | undefined =>
    summary.requests === 0 ? undefined : (100 * summary[field]) / summary.requests;

function formatPercentage(value: number, language: string): string {
  return new Intl.NumberFormat(language, { style: 'percent', maximumFractionDigits: 1 }).format(value / 100);
}

/** The SDK does not distinguish longer times. */
const highestBoundMs = 3_000;

function formatLatency(ms: number, language: string): string {
  return `${ms > highestBoundMs ? '>' : '≤'} ${new Intl.NumberFormat(language).format(Math.min(ms, highestBoundMs))} ms`;
}

const charts = [
  { name: 'serverErrors', valueOf: percentageOf('serverErrors'), format: formatPercentage },
  { name: 'otherFailures', valueOf: percentageOf('otherFailures'), format: formatPercentage },
  { name: 'latency', valueOf: ({ p95Ms }: RequestSummary) => p95Ms, format: formatLatency },
] as const;

function Charts({ app, points, rollout }: AppRequests & { readonly rollout: Rollout }): ReactElement {
  const { say } = useTexts();
  const period = { from: rollout.startedAt, to: Math.max(points.at(-1)?.at ?? 0, rollout.startedAt + 1) };
  return (
    <div className="rollout-charts">
      {charts.map(({ name, valueOf, format }) => (
        <Chart
          key={name}
          title={say(`requestsChart_${name}`, { app })}
          metrics={{
            ...period,
            samples: points.map(({ at, canaries, others }) => ({
              at,
              canaries: valueOf(canaries),
              others: valueOf(others),
            })),
          }}
          series={[
            { field: 'canaries', label: say('rolloutCanaries') },
            { field: 'others', label: say('requestsOthers') },
          ]}
          format={format}
          isPast
        />
      ))}
    </div>
  );
}
