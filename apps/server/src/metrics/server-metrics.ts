import { type MetricRegistry } from './registry.js';

/** Each has a series from the start, so that a missing metric differs from a member in service. */
const causes = ['stalled', 'lagging', 'full', 'damaged'] as const;

/** Facts about a member that do not change while it runs. */
export interface MemberIdentity {
  readonly memberId: bigint;
  readonly serverVersion: string;
  clusterVersion(): string | undefined;
  outOfServiceCause(): (typeof causes)[number] | undefined;
  raisedAlarms(): readonly { readonly memberId: bigint; readonly kind: string }[];
}

/** Registers the metrics with the id and versions of this member, and the alarms of the cluster. */
export function registerServerMetrics(registry: MetricRegistry, identity: MemberIdentity): void {
  registry
    .gauge(
      'etcd_server_id',
      "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
      {
        server_id: identity.memberId.toString(16),
      },
    )
    .set(1);
  registry
    .gauge(
      'etcd_server_version',
      "Which version is running. 1 for 'server_version' label with current version.",
      {
        server_version: identity.serverVersion,
      },
    )
    .set(1);
  registry.collected(
    'gauge',
    'etcd_cluster_version',
    "Which version is running. 1 for 'cluster_version' label with current cluster version",
    () => {
      const version = identity.clusterVersion();
      return version === undefined
        ? []
        : [{ labels: { cluster_version: version.replace(/\.\d+$/, '') }, value: 1 }];
    },
  );
  registry.collected(
    'gauge',
    'etcd_debugging_server_alarms',
    "Alarms for every member in cluster. 1 for 'server_id' label with current ID and 'alarm_type' label with type of this alarm",
    () =>
      identity.raisedAlarms().map(({ memberId, kind }) => ({
        labels: { server_id: memberId.toString(16), alarm_type: kind },
        value: 1,
      })),
  );
  registry.collected(
    'gauge',
    'conclave_server_out_of_service',
    '1 while this member is out of service, with the cause.',
    () =>
      causes.map((cause) => ({ labels: { cause }, value: Number(cause === identity.outOfServiceCause()) })),
  );
}
