import {
  type ClusterSource,
  clusterSourcePaths,
  type LoginRejections,
  loginRejectionsPath,
  type MemberKeyring,
  memberKeyringsPath,
  memberTimeoutMs,
  type ObservedCluster,
  type ObservedMember,
} from '@conclave/center/member';
import {
  type ClusterMetrics,
  type JobStatus,
  type MemberBackup,
  type MemberReport,
} from '@conclave/center-api';
import { type GrpcServer } from '@conclave/grpc';
import { addressNumber, type etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { type Clock, type Timer } from '../engine/platform/clock.js';
import { type Logger } from '../engine/platform/logger.js';
import { type MetricRegistry } from '../metrics/registry.js';
import { CertificateWarnings } from './certificate-warnings.js';
import { ClockSkew } from './clock-skew.js';
import { MedianClock } from './median-clock.js';
import { databaseBytes, MetricsHistory, sampleIntervalMs } from './metrics-history.js';

/** Leaves time for a backup to finish, which matters with short intervals. */
const backupGraceMs = 60_000;
/** The requests for a report. Members of 0.6.0 include the jobs and the usage only for these two bytes. */
const wholeReport = Uint8Array.of(1, 1);
const onlyRejectedLogins = Uint8Array.of(2);
const onlyTime = Uint8Array.of(3);
const onlyMasterKeys = Uint8Array.of(4);
const onlyConnections = Uint8Array.of(5);

export interface MemberMonitorOptions {
  readonly registry: MetricRegistry;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn'>;
  readonly version: string;
  readonly backupIntervalMs: number;
  readonly state: {
    readonly memberId: bigint;
    leader(): bigint;
    isLearner(): boolean;
    outOfServiceCause(): MemberReport['outOfService'];
    damageText?(): string | undefined;
    rejectedLogins(): readonly LoginRejections[];
    usage?(): MemberReport['usage'];
    raisedAlarms(): readonly { readonly memberId: bigint; readonly kind: string }[];
  };
  readonly members: () => Promise<readonly etcdserverpb.Member[]>;
  /** Requests another member's {@link MemberMonitor.encodedReport}. */
  readonly requestReport: (member: bigint, request: Uint8Array, timeoutMs: number) => Promise<Uint8Array>;
}

/**
 * Reports this member's state, and collects the reports of the others for the console. It uses the peer
 * connections, because a member has no credentials for other members' client ports.
 */
export class MemberMonitor implements ClusterSource {
  readonly history: MetricsHistory;
  readonly time: MedianClock;
  /** Returns the jobs of this member's config center, or undefined while none runs. */
  centerJobs: () => readonly JobStatus[] | undefined = () => undefined;
  /** Returns the fingerprints in this member's keyring. Unset if it has no config center. */
  masterKeys: (() => Promise<readonly string[]>) | undefined;
  /** Returns the number of this member's client connections. */
  connections: (() => number) | undefined;
  /** See {@link MemberReport.isOpen}. */
  isOpen: () => boolean = () => false;
  /** See {@link MemberReport.hasKeyringOnDataDisk}. */
  hasKeyringOnDataDisk: () => boolean = () => false;
  /** The time of the first sample without a connection, by member id. */
  private readonly disconnectedAt = new Map<string, number>();
  private readonly startedAt: number;
  private readonly skew: ClockSkew;
  private readonly certificates: CertificateWarnings;
  private timer: Timer | undefined;

  constructor(private readonly options: MemberMonitorOptions) {
    this.history = new MetricsHistory(options.registry, options.clock);
    this.startedAt = options.clock.wall();
    this.certificates = new CertificateWarnings(options.registry, options.clock, options.logger);
    this.skew = new ClockSkew(options.clock, options.logger, async (id) => {
      const response = await options.requestReport(BigInt(`0x${id}`), onlyTime, memberTimeoutMs);
      return (JSON.parse(new TextDecoder().decode(response)) as { time?: unknown }).time;
    });
    this.time = new MedianClock({
      clock: options.clock,
      skew: this.skew,
      ownId: options.state.memberId.toString(16),
      voters: async () =>
        (await options.members()).flatMap(({ ID, isLearner }) => (isLearner ? [] : ID.toString(16))),
    });
  }

  /** Takes a sample now, and at every interval until {@link stop}. */
  start(): void {
    this.history.sample();
    this.trackPeers();
    void this.time.updateVoters();
    this.certificates.check();
    this.timer = this.options.clock.after(sampleIntervalMs, () => this.start());
  }

  stop(): void {
    this.timer?.cancel();
  }

  /** @param server The server on the config center's private socket. These methods check no permissions. */
  serve(server: GrpcServer): void {
    this.time.serve(server);
    const paths = {
      ...clusterSourcePaths,
      rejectedLogins: loginRejectionsPath,
      keyrings: memberKeyringsPath,
    };
    for (const method of ['observe', 'metrics', 'rejectedLogins', 'keyrings'] as const) {
      server.register(paths[method], {
        kind: 'unary',
        handle: (_, call) => {
          this[method]().then(
            (response) => call.respond(encode(response)),
            (error: unknown) => call.fail(GrpcStatus.Unavailable, String(error)),
          );
        },
      });
    }
  }

  async encodedReport(request: Uint8Array): Promise<Uint8Array> {
    if (request[0] === onlyMasterKeys[0]) return encode({ masterKeys: await this.masterKeys?.() });
    if (request[0] === onlyConnections[0]) return encode({ connections: this.connections?.() });
    if (request[0] === onlyTime[0]) return encode({ time: this.options.clock.wall() });
    if (request[0] === onlyRejectedLogins[0])
      return encode({ rejectedLogins: this.options.state.rejectedLogins() });
    return encode(this.report());
  }

  async observe(): Promise<ObservedCluster> {
    const { state } = this.options;
    const members = await Promise.all((await this.options.members()).map((each) => this.observeMember(each)));
    const leader = state.leader();
    return {
      connectedId: state.memberId.toString(16),
      ...(leader === 0n ? {} : { leaderId: leader.toString(16) }),
      members,
      alarms: state.raisedAlarms().map(({ memberId, kind }) => ({ memberId: memberId.toString(16), kind })),
    };
  }

  metrics(): Promise<ClusterMetrics> {
    return Promise.resolve(this.history.read());
  }

  /** The records of all members that respond. The Cluster page reports the others as unreachable. */
  async rejectedLogins(): Promise<readonly LoginRejections[]> {
    const { state, members, requestReport } = this.options;
    const ofMember = async ({ ID }: etcdserverpb.Member): Promise<readonly LoginRejections[]> => {
      if (ID === state.memberId) return state.rejectedLogins();
      const response = await requestReport(ID, onlyRejectedLogins, memberTimeoutMs).catch(() => encode({}));
      const report = JSON.parse(new TextDecoder().decode(response)) as { rejectedLogins?: LoginRejections[] };
      return report.rejectedLogins ?? [];
    };
    return (await Promise.all((await members()).map(ofMember))).flat();
  }

  /** The keyrings of the other members. */
  async keyrings(): Promise<readonly MemberKeyring[]> {
    const { state, members } = this.options;
    const others = (await members()).filter(({ ID }) => ID !== state.memberId);
    return Promise.all(
      others.map(async ({ ID, name }) =>
        name === ''
          ? { member: ID.toString(16), keys: 'unknown' }
          : { member: name, keys: await this.masterKeysOf(ID) },
      ),
    );
  }

  /** The client connections of the other voters that tell them, by {@link addressNumber}. Never rejects. */
  async loads(): Promise<ReadonlyMap<number, number>> {
    const { state, members, requestReport } = this.options;
    const loadOf = async ({
      ID,
      clientURLs,
      isLearner,
    }: etcdserverpb.Member): Promise<[number, number][]> => {
      if (ID === state.memberId || isLearner || clientURLs.length === 0) return [];
      const response = await requestReport(ID, onlyConnections, memberTimeoutMs).catch(() => encode({}));
      const { connections } = JSON.parse(new TextDecoder().decode(response)) as { connections?: number };
      return connections === undefined ? [] : [[addressNumber(clientURLs[0]), connections]];
    };
    const all = await members()
      .then((list) => Promise.all(list.map(loadOf)))
      .catch(() => []);
    return new Map(all.flat());
  }

  private async masterKeysOf(member: bigint): Promise<MemberKeyring['keys']> {
    try {
      const response = await this.options.requestReport(member, onlyMasterKeys, memberTimeoutMs);
      return (
        (JSON.parse(new TextDecoder().decode(response)) as { masterKeys?: string[] }).masterKeys ?? 'unknown'
      );
    } catch {
      return 'unreachable';
    }
  }

  private async observeMember({
    ID,
    name,
    clientURLs,
    isLearner,
  }: etcdserverpb.Member): Promise<ObservedMember> {
    const member = { id: ID.toString(16), name, clientUrls: clientURLs, isLearner };
    if (ID === this.options.state.memberId)
      return { ...member, isReachable: true, clockOffsetMs: 0, report: this.report() };
    try {
      const response = await this.options.requestReport(ID, wholeReport, memberTimeoutMs);
      return {
        ...member,
        isReachable: true,
        clockOffsetMs: this.skew.offsetOf(member.id),
        report: JSON.parse(new TextDecoder().decode(response)) as MemberReport,
      };
    } catch {
      const unreachableSince = this.disconnectedAt.get(member.id);
      return {
        ...member,
        isReachable: false,
        ...(unreachableSince === undefined ? {} : { unreachableSince }),
      };
    }
  }

  private report(): MemberReport {
    const { registry, version, state } = this.options;
    const outOfService = state.outOfServiceCause();
    const leader = state.leader();
    const syncP99Ms = this.history.syncP99Ms();
    const jobs = this.centerJobs();
    const usage = state.usage?.();
    const [certificate] = this.certificates.expiring();
    return {
      version,
      ...(leader === 0n ? {} : { leaderId: leader.toString(16) }),
      ...(outOfService === undefined ? {} : { outOfService }),
      ...(state.damageText?.() === undefined ? {} : { isDamaged: true }),
      ...(this.isOpen() ? { isOpen: true } : {}),
      ...(this.hasKeyringOnDataDisk() ? { hasKeyringOnDataDisk: true } : {}),
      commitIndex: registry.total('etcd_server_proposals_committed_total'),
      appliedIndex: registry.total('etcd_server_proposals_applied_total'),
      databaseBytes: databaseBytes(registry),
      quotaBytes: Math.max(0, registry.total('etcd_server_quota_backend_bytes')),
      ...(syncP99Ms === undefined ? {} : { syncP99Ms }),
      backup: this.backup(),
      ...(certificate === undefined ? {} : { certificateDaysLeft: certificate.daysLeft }),
      ...(jobs === undefined ? {} : { jobs }),
      ...(usage === undefined ? {} : { usage }),
    };
  }

  private backup(): MemberBackup {
    const { registry, clock, state, backupIntervalMs } = this.options;
    const isEnabled = registry.total('conclave_backup_enabled') > 0;
    const lastSuccessAt = Math.round(
      1_000 * registry.total('conclave_backup_last_success_timestamp_seconds'),
    );
    const ageMs = clock.wall() - (lastSuccessAt > 0 ? lastSuccessAt : this.startedAt);
    // Learners take no backups.
    const isOverdue = isEnabled && !state.isLearner() && ageMs > 2 * backupIntervalMs + backupGraceMs;
    return { isEnabled, ...(lastSuccessAt > 0 ? { lastSuccessAt } : {}), isOverdue };
  }

  private trackPeers(): void {
    const family = this.options.registry.families.get('etcd_network_active_peers');
    if (family?.kind !== 'gauge') return;
    for (const { labels, value } of [...family.sources.values()].flatMap((source) => [...source()])) {
      const id = labels['Remote'] ?? '';
      void this.skew.measure(id);
      if (value > 0) this.disconnectedAt.delete(id);
      else if (!this.disconnectedAt.has(id)) this.disconnectedAt.set(id, this.options.clock.wall());
    }
  }
}

function encode(value: object): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(value));
}
