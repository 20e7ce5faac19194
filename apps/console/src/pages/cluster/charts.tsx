import { type ClusterMetrics } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Failure, Skeleton } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { roundAxis, roundByteAxis } from '../../parts/chart-geometry.js';
import { Chart } from '../../parts/chart.js';
import { metricsQuery } from '../../data/cluster-queries.js';
import { formatBytes, formatMs, formatNumber } from './units.js';

/** The last hour of the member that serves this console. */
export function MemberCharts({ member }: { readonly member: string }) {
  const { say } = useTexts();
  const { data, error } = useQuery(metricsQuery());
  return (
    <>
      <h2 className="section">{say('lastHourOf', { member })}</h2>
      {data !== undefined ? (
        <Charts metrics={data} />
      ) : error === null ? (
        <Skeleton />
      ) : (
        <Failure error={error} />
      )}
    </>
  );
}

function Charts({ metrics }: { readonly metrics: ClusterMetrics }) {
  const { say } = useTexts();
  return (
    <div className="charts">
      <Chart
        title={say('chartRequests')}
        metrics={metrics}
        series={[{ field: 'requestsPerSecond', label: say('perSecond') }]}
        format={formatNumber}
      />
      <Chart
        title={say('chartLatency')}
        metrics={metrics}
        series={[
          { field: 'latencyP50Ms', label: 'p50' },
          { field: 'latencyP99Ms', label: 'p99' },
        ]}
        format={formatMs}
      />
      <Chart
        title={say('chartWatchers')}
        metrics={metrics}
        series={[
          { field: 'watchers', label: say('watchers') },
          { field: 'leases', label: say('leases') },
        ]}
        format={formatNumber}
        axis={(highest) => roundAxis(Math.max(10, highest))}
      />
      <Chart
        title={say('storage')}
        metrics={metrics}
        series={[
          { field: 'databaseBytes', label: say('bytesUsed') },
          { field: 'quotaBytes', label: say('quota') },
        ]}
        format={formatBytes}
        axis={roundByteAxis}
      />
    </div>
  );
}
