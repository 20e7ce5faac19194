import { Buffer } from 'node:buffer';
import { etcdserverpb, ProtocolError } from '@conclave/protocol';
import { type Integrity } from './apply/chains.js';
import { CommandKind } from './apply/command.js';
import { ownMember } from './auth/caller.js';
import { type StateMachine } from './apply/state-machine.js';
import { BackendError } from './backend/backend-error.js';
import { startError } from './damage/meta-checks.js';
import { assemble, type ComponentsListener, type EngineComponents } from './engine-components.js';
import { type EngineOptions } from './engine-options.js';
import { Quarantine } from './engine-quarantine.js';
import { observeEngine } from './engine-metrics.js';
import { openStorage, type EnginePlatform, type Storage } from './engine-storage.js';
import { rangeBounds } from './mvcc/range-bounds.js';
import { isDamage } from './mvcc/storage-errors.js';
import { isHistoryError } from './raft/history-errors.js';
import { AutoCompaction } from './replica/auto-compaction.js';
import { type Answerer } from './replica/leader-link.js';
import { LeaseExpiry } from './replica/lease-expiry.js';
import { type PeerTransport } from './replica/peer-transport.js';
import { type Replica } from './replica/replica.js';
import { RestoreCompletion } from './replica/restore-completion.js';
import { type ServiceCause } from './replica/service-cause.js';
import { AutoPromotion } from './requests/cluster/auto-promotion.js';
import { PeerUrlWarning } from './requests/cluster/peer-url-warning.js';
import { UnstartedVoterWarning } from './requests/cluster/unstarted-voter-warning.js';
import { type UserRejections } from './requests/auth/rejected-logins.js';
import { answerMember } from './requests/clients/list-clients.js';
import { leaderAnswers } from './requests/leader-answers.js';
import { type MethodTable } from './requests/method.js';
import { createMethods } from './requests/methods.js';
import { SpaceQuota } from './requests/space/space-quota.js';
import { type UsageReport } from './requests/space/usage-reporter.js';
import { clusterVersion, storageVersion } from './requests/version.js';

/** When publishing name and URLs failed, the member tries again after this time. */
const publishRetryMs = 1_000;

/** The kinds of alarms, by their names in health answers. */
export type AlarmName = 'NOSPACE' | 'CORRUPT';

/** The state of a running member. Every method answers at once, from memory. */
export interface EngineState {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** 0n when no leader is known. */
  leader(): bigint;
  isLearner(): boolean;
  /** The kinds of alarms that are raised, by any member. */
  alarms(): readonly AlarmName[];
  /** Each raised alarm with its member. */
  raisedAlarms(): readonly { readonly memberId: bigint; readonly kind: AlarmName }[];
  /** The result of comparing this member with the others. If it is not `sound`, the member serves nobody. */
  integrity(): Integrity;
  /** Undefined while this member serves clients. */
  outOfServiceCause(): ServiceCause | undefined;
  /** The same as a sentence, with the member's name and the next step. */
  outOfServiceText(): string | undefined;
  /** Names the damaged file and the remedy, also while this member serves. Undefined if no damage is known. */
  damageText(): string | undefined;
  /** True while a restored member holds requests, until the cluster has raised its revision. */
  isRestoring(): boolean;
  /** Undefined until the cluster has agreed on a version. */
  clusterVersion(): string | undefined;
  storageVersion(): string | undefined;
  /** True while users must log in. */
  isAuthEnabled(): boolean;
  /** Grows with every change of users, roles and permissions. */
  authRevision(): number;
  /** The logins of existing users that this member has recently rejected. */
  rejectedLogins(): readonly UserRejections[];
  /** Who uses the store. It names apps, so it is not public. */
  usage(): UsageReport;
  /** True when this member's copy of the store has a key with this ASCII prefix. */
  hasKeys(prefix: string): boolean;
}

/** The components that a scheduled backup needs. */
export type SnapshotSource = Pick<
  EngineComponents,
  'replica' | 'backend' | 'damage' | 'disk' | 'spoolDirectory'
>;

/** A running member. */
export interface Engine {
  readonly methods: MethodTable;
  readonly state: EngineState;
  readonly snapshotSource: SnapshotSource;
  /**
   * Resolves when clients can be served: a leader is known, and this member has published its name and URLs.
   */
  readonly ready: Promise<void>;
  /** Resolves with the cause when the member cannot continue. The process must end then. */
  readonly failed: Promise<Error>;
  /** Called when this member leaves service. */
  onOutOfService?: (() => void) | undefined;
  /** Revokes leases of this member's own processes, even while it is out of service. If that fails, they expire. */
  abandonLeases(leases: readonly bigint[]): void;
  /** Prepares for its clients to leave: reports the progress of watches, and transfers leadership. It keeps serving. */
  prepareMoves(): Promise<void>;
  /** Ends the requests that wait, and steps down. */
  drain(): Promise<void>;
  /** Ends all streams, flushes the applied state, and closes everything. Idempotent. */
  close(): Promise<void>;
}

/**
 * Creates a member, for the server and for the simulator. Opens the storage, recovers the state, replays the
 * log behind it, and starts the replica.
 *
 * @throws an error when the directory belongs to another member, is damaged, or was written by a newer
 * version. It names the file and the remedy. No data is dropped to make a start possible.
 */
export async function createEngine(
  options: EngineOptions,
  platform: EnginePlatform,
  transport: PeerTransport,
): Promise<Engine> {
  const storage = await openStorage(options, platform);
  try {
    return new RunningEngine(options, platform, transport, storage);
  } catch (error) {
    if (!(error instanceof BackendError) || error.code !== 'damaged-file') throw error;
    await storage.close();
    throw startError(storage.backend, error);
  }
}

class RunningEngine implements Engine {
  readonly methods: MethodTable;
  readonly state: EngineState;
  readonly ready: Promise<void>;
  readonly failed: Promise<Error>;
  onOutOfService: Engine['onOutOfService'];
  private readonly replica: Replica;
  private readonly machine: StateMachine;
  private readonly expiry: LeaseExpiry;
  private readonly autoCompaction: AutoCompaction;
  private readonly promotion: AutoPromotion | undefined;
  private readonly unstartedVoters: UnstartedVoterWarning;
  private readonly peerUrlWarning: PeerUrlWarning;
  private readonly restore: RestoreCompletion;
  private readonly quota: SpaceQuota;
  private readonly parts: EngineComponents;
  private readonly answer: Answerer;
  private markReady!: () => void;
  private markFailed!: (error: Error) => void;
  private closing: Promise<void> | undefined;
  private isPublished = false;
  private awaitsRestore = false;

  constructor(
    private readonly options: EngineOptions,
    private readonly platform: EnginePlatform,
    private readonly transport: PeerTransport,
    private readonly storage: Storage,
  ) {
    this.ready = new Promise((resolve) => (this.markReady = resolve));
    this.failed = new Promise((resolve) => (this.markFailed = resolve));
    const parts = assemble(options, platform, transport, storage, this.listener());
    this.parts = parts;
    const { clock, disk, meter, logger } = platform;
    const { lessor, machine, renewal, store } = parts;
    this.replica = parts.replica;
    this.machine = machine;
    const { replica } = this;
    const timing = { clock, extendMs: options.electionMs };
    const { damage } = store.view;
    this.expiry = new LeaseExpiry({ replica, lessor, machine, damage, meter, renewal, ...timing });
    this.autoCompaction = new AutoCompaction(
      { replica, store, clock: options.retentionClock ?? clock, disk, logger },
      options.autoCompaction,
    );
    this.promotion = options.promotesLearners === true ? new AutoPromotion(parts) : undefined;
    this.unstartedVoters = new UnstartedVoterWarning(parts, options);
    this.peerUrlWarning = new PeerUrlWarning(parts, options);
    this.restore = new RestoreCompletion(parts, options.restore);
    this.quota = new SpaceQuota(parts, parts.usage, options);
    this.methods = createMethods(parts, this.quota);
    this.answer = leaderAnswers(parts);
    transport.onAskedForClients = (request) => answerMember(parts, request);
    this.state = this.describe();
    observeEngine(parts, meter);
    this.start();
  }

  get snapshotSource(): SnapshotSource {
    return this.parts;
  }

  async drain(): Promise<void> {
    this.parts.early.failAll(ProtocolError.of('Stopped'));
    const { waiting } = this.parts;
    waiting.stop();
    if (waiting.count > 0) await waiting.cleanedUp(2 * this.options.electionMs);
    await this.stepDown();
  }

  abandonLeases(leases: readonly bigint[]): void {
    for (const ID of leases) {
      const request = etcdserverpb.LeaseRevokeRequest.encode({ ID }).finish();
      this.replica.forwardToLeader(CommandKind.LeaseRevoke, request);
    }
  }

  prepareMoves(): Promise<void> {
    this.parts.hub.reportProgress();
    return this.stepDown();
  }

  private async stepDown(): Promise<void> {
    if (!this.replica.leads) return;
    const candidate = this.parts.transfer.candidate();
    if (candidate === undefined) return;
    const isDone = await new Promise<boolean>((resolve) => {
      this.parts.transfer.handOver(candidate, resolve);
    });
    const { logger } = this.platform;
    const to = candidate.toString(16);
    if (isDone) logger.info('leadership transferred', { to });
    else logger.warn('leadership could not be transferred in time; the others will elect a leader', { to });
  }

  close(): Promise<void> {
    this.closing ??= this.shutDown();
    return this.closing;
  }

  /** The engine is the only listener of its components. */
  private listener(): ComponentsListener {
    const { clock } = this.platform;
    return {
      leadershipChanged: (term) => this.leadershipChanged(term),
      leaderKnown: () => this.serve(),
      ticked: () => {
        this.observeMembers();
        this.parts.pendingPromotion.tick();
        this.restore.tick();
        this.parts.damage.tick();
        this.parts.service.tick();
      },
      checks: () => this.parts.damage,
      publish: (done) => this.proposeAttributes(done),
      noSpace: () => this.quota.alarm.raiseIfDiskFull(),
      doubted: () => this.dismissClients(),
      left: () => this.dismissClients(),
      restored: () => {
        this.parts.hub.restored();
        this.parts.compactor.wake();
        this.parts.usage.reload();
        if (this.awaitsRestore) clock.defer(() => this.serve());
      },
      failed: (error) => this.reportFailure(error),
      answer: (question, reply) => this.answer(question, reply),
      awaitsPromotion: (id) => this.parts.pendingPromotion.learner?.ID === id,
      catchUpWanted: () => this.catchUpLater(),
    };
  }

  /** The replica has stopped. The process exits after the report, so a quarantine must be durable first. */
  private reportFailure(error: Error): void {
    if (!isHistoryError(error)) return this.markFailed(error);
    const quarantine = new Quarantine(this.options, this.platform.disk);
    void quarantine.begin(error, this.replica.status.confState).then(this.markFailed);
  }

  /** SDKs move to another member after "no leader", but not after "unhealthy cluster". */
  private dismissClients(): void {
    const error = ProtocolError.of('NoLeader');
    this.parts.early.failAll(error);
    this.parts.watches.endAll(error);
    this.parts.streams.endAll(error);
    this.replica.abandonRequests();
    this.onOutOfService?.();
  }

  /** A leader is known. Begins to serve clients, unless a restore is pending. Idempotent. */
  private serve(): void {
    this.awaitsRestore = this.state.isRestoring();
    if (this.awaitsRestore) return;
    this.publish();
    this.platform.clock.defer(() => this.parts.early.beginAll());
  }

  private start(): void {
    const { roster, compactor } = this.parts;
    roster.refresh();
    compactor.wake();
    const { retentionClock, autoCompaction } = this.options;
    if (retentionClock === undefined || autoCompaction.mode === 'revision') this.autoCompaction.start();
    else void retentionClock.checked.then(() => this.autoCompaction.start());
    this.replica.start();
    this.parts.damage.start();
  }

  private leadershipChanged(term: number | undefined): void {
    this.expiry.leadershipChanged(term);
    this.autoCompaction.leadershipChanged(term);
    if (term === undefined) return;
    this.parts.health.begin(this.platform.clock.now());
    // The log reports a lack of space only once. That may happen before there is a leader, as on a start with
    // a full disk, and then the alarm was lost. So it is raised again here.
    this.quota.alarm.raiseIfDiskFull();
  }

  private observeMembers(): void {
    const { roster, health, replica, clock, leaderless, clients, keyNotes } = this.parts;
    leaderless.tick(replica.leader, clock.now());
    clients.tick(clock.now());
    keyNotes.tick(clock.now());
    this.quota.tick(clock.now());
    this.unstartedVoters.tick();
    this.peerUrlWarning.tick();
    if (!roster.hasPeers || !replica.leads) return;
    health.observe(replica.status.progress, clock.now());
    this.promotion?.tick();
  }

  /** Serves lagging watchers in slices, one per turn, so that nobody else has to wait for them. */
  private catchUpLater(): void {
    this.platform.clock.defer(() => {
      if (this.closing === undefined && this.parts.hub.runCatchUp()) this.catchUpLater();
    });
  }

  /** Publishes this member's name and client URLs, and, in a new cluster, the cluster's version. */
  private publish(): void {
    if (this.isPublished) return;
    this.isPublished = true;
    this.proposeAttributes((error) => {
      if (error === undefined) this.agreeOnVersion();
      else this.publishLater(error);
    });
  }

  private proposeAttributes(done: (error: ProtocolError | undefined) => void): void {
    const { name, peerUrls, clientUrls } = this.options;
    const member = etcdserverpb.Member.fromPartial({
      ID: this.storage.identity.memberId,
      name,
      peerURLs: [...peerUrls],
      clientURLs: [...clientUrls],
    });
    const attributes = etcdserverpb.Member.encode(member).finish();
    this.replica.propose(ownMember, CommandKind.MemberAttributes, attributes, done);
  }

  private agreeOnVersion(): void {
    this.parts.service.started();
    if (this.machine.cluster.version !== undefined) return this.markReady();
    this.replica.propose(
      ownMember,
      CommandKind.ClusterVersion,
      Buffer.from(clusterVersion, 'utf8'),
      (error) => {
        if (error === undefined) this.markReady();
        else this.publishLater(error);
      },
    );
  }

  private publishLater({ reason }: ProtocolError): void {
    if (reason === 'Stopped') return;
    this.isPublished = false;
    this.platform.clock.after(publishRetryMs, () => this.publish());
  }

  private describe(): EngineState {
    const { identity } = this.storage;
    const raisedAlarms: EngineState['raisedAlarms'] = () =>
      this.machine.cluster.alarms.map(({ memberId, alarm }) => ({ memberId, kind: alarmName(alarm) }));
    return {
      ...identity,
      raisedAlarms,
      leader: () => this.replica.leader,
      isLearner: () => this.replica.isLearner,
      alarms: () => [...new Set(raisedAlarms().map(({ kind }) => kind))],
      integrity: () => this.machine.chains.integrity,
      outOfServiceCause: () => this.parts.service.cause,
      outOfServiceText: () => this.parts.service.explanation,
      damageText: () => this.parts.damage.explanation,
      isRestoring: () => this.machine.restore.pending !== undefined,
      clusterVersion: () => this.machine.cluster.version,
      storageVersion: () => storageVersion,
      isAuthEnabled: () => this.machine.auth.isEnabled,
      authRevision: () => this.machine.auth.revision,
      rejectedLogins: () => this.parts.rejectedLogins.list(),
      usage: () => this.quota.report(),
      hasKeys: (prefix) => {
        const bounds = rangeBounds(prefix, `${prefix}\xff`);
        try {
          return this.parts.store.range({ bounds, limit: 1, keysOnly: true, uncounted: true }).length > 0;
        } catch (error) {
          // A damaged key is a key.
          if (isDamage(error)) return true;
          throw error;
        }
      },
    };
  }

  private async shutDown(): Promise<void> {
    this.parts.early.failAll(ProtocolError.of('Stopped'));
    this.parts.waiting.stop();
    this.expiry.stop();
    const compactionStopped = this.autoCompaction.stop();
    const quotaStopped = this.quota.stop();
    this.parts.compactor.stop();
    this.parts.hub.close();
    this.parts.damage.stop();
    this.replica.stop();
    await this.transport.close();
    await Promise.all([compactionStopped, quotaStopped, this.parts.pendingPromotion.idle()]);
    await this.storage.close();
    this.platform.logger.info('member closed');
  }
}

function alarmName(alarm: etcdserverpb.AlarmType): AlarmName {
  return alarm === etcdserverpb.AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE';
}
