/** The metrics that a center reports. Scrapes need no login, so a label value is never a name that a user chose. */
export const centerMetrics = {
  conclave_center_up: ['gauge', '1 while the config center is ready and responds.'],
  conclave_center_start_time_seconds: ['gauge', 'Unix time at which the config center started.'],
  conclave_center_requests_total: ['counter', 'Completed API requests, by kind and status class.'],
  conclave_center_job_failing: ['gauge', '1 while a background job retries failed work.'],
  conclave_center_collector_up: ['gauge', '1 while the metrics of a subject are current.'],
  conclave_center_rollouts: ['gauge', 'Active rollouts in the cluster, by state.'],
  conclave_center_rollouts_recently_failed: [
    'gauge',
    'Rollouts aborted for a failure in the last 15 minutes.',
  ],
  conclave_center_webhooks: ['gauge', 'Webhooks in the cluster, by delivery state.'],
  conclave_center_keyring_needed_keys: ['gauge', 'Master keys that the stored data needs.'],
  conclave_center_keyring_missing_keys: ['gauge', 'Needed master keys that this config center cannot read.'],
  conclave_center_instance_outcomes: [
    'gauge',
    'Application instances in the cluster, by the outcomes of their releases.',
  ],
  conclave_center_instances: ['gauge', 'Application instances in the cluster, by state.'],
  conclave_center_scheduled_jobs: ['gauge', 'Scheduled jobs of applications in the cluster, by state.'],
} as const;

export type CenterMetric = keyof typeof centerMetrics;

export interface CenterSample {
  readonly name: CenterMetric;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export function sample(name: CenterMetric, value: number, labels: CenterSample['labels'] = {}): CenterSample {
  return { name, labels, value };
}
