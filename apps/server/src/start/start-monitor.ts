import { existsSync } from 'node:fs';
import { type Engine } from '../engine/engine.js';
import { type Clock } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';
import { type PeerTransport } from '../engine/replica/peer-transport.js';
import { type MetricRegistry } from '../metrics/registry.js';
import { MemberMonitor } from '../monitoring/member-monitor.js';
import { type ServerOptions } from '../options/server-options.js';
import { GrpcPeerTransport } from '../peer/grpc-peer-transport.js';
import { centerDirectory, defaultKeyringIn } from '../supervisor/center-folder.js';
import { type AuthenticationRequirement } from './authentication-requirement.js';
import { viewMembers } from './own-members.js';
import { productVersion } from './product-version.js';

interface MonitoredMember {
  readonly engine: Engine;
  readonly transport: PeerTransport;
  readonly registry: MetricRegistry;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly authentication: AuthenticationRequirement;
}

/** The monitor also runs with `--center=off`, because other members' consoles show this member's report. */
export function startMonitor(
  options: ServerOptions,
  { engine, transport, registry, clock, logger, authentication }: MonitoredMember,
): MemberMonitor {
  const peers = transport instanceof GrpcPeerTransport ? transport : undefined;
  const monitor = new MemberMonitor({
    registry,
    clock,
    logger,
    version: productVersion,
    backupIntervalMs: options.backupInterval,
    state: engine.state,
    members: async () => {
      const view = await viewMembers(engine);
      if (view === undefined) throw new Error('this member does not know its cluster yet');
      return view.members;
    },
    requestReport: (member, request, timeoutMs) =>
      peers?.requestReport(member, request, timeoutMs) ??
      Promise.reject(new Error('this member has no peer port')),
  });
  monitor.isOpen = () => authentication === 'undecided' && !engine.state.isAuthEnabled();
  if (options.backupDir !== '' && options.centerKeyring === '')
    monitor.hasKeyringOnDataDisk = () => existsSync(defaultKeyringIn(centerDirectory(options.dataDir)));
  if (peers !== undefined) peers.report = (request) => monitor.encodedReport(request);
  registry.collected(
    'gauge',
    'conclave_server_clock_offset_seconds',
    "How far this member's clock is ahead of the members' median time.",
    () => [{ labels: {}, value: monitor.time.offsetMs() / 1_000 }],
  );
  monitor.start();
  return monitor;
}
