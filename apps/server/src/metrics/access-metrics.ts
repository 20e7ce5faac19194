import { type MetricRegistry } from './registry.js';

/** What decides who may use this member. */
export interface MemberAccess {
  isAuthEnabled(): boolean;
  /** Grows with every change of users, roles and permissions. */
  authRevision(): number;
  /** True when other machines reach the peer port without a certificate. */
  readonly hasOpenPeerPort: boolean;
}

export function registerAccessMetrics(registry: MetricRegistry, access: MemberAccess): void {
  const gauge = (name: string, help: string, value: () => number): void =>
    registry.collected('gauge', name, help, () => [{ labels: {}, value: value() }]);
  gauge('etcd_debugging_auth_revision', 'Increases with every change of users and roles.', () =>
    access.authRevision(),
  );
  gauge('conclave_auth_enabled', '1 while authentication is enabled.', () => Number(access.isAuthEnabled()));
  gauge('conclave_peer_port_open', '1 when other machines reach the peer port without a certificate.', () =>
    Number(access.hasOpenPeerPort),
  );
}
