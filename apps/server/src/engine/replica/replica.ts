import { ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../apply/command.js';
import { encodeCheckpoints } from '../apply/lease-payload.js';
import { type MembershipCommand } from '../apply/membership.js';
import { type Caller, ownMember } from '../auth/caller.js';
import { type ConfChange } from '../raft/confchange/conf-change.js';
import { type ConfState, type MemberId } from '../raft/message.js';
import { type RaftStatus, type RoleChange, type SnapshotInstall, type Work } from '../raft/raw-node.js';
import { type LeaderLink } from './leader-link.js';
import { ApplyDurations } from './apply-durations.js';
import { FastTicker } from './fast-ticker.js';
import { type ProgressSample } from './fault-detector.js';
import { FlushDurations } from './flush-durations.js';
import { type ApplyListener, ApplyQueue } from './apply-queue.js';
import { IntegrityCheck } from './integrity.js';
import { isSoleVoter } from './leadership-transfer.js';
import { LogCut } from './log-cut.js';
import { encodeMemberId, type PeerMessage } from './peer-message.js';
import { type ProposalDone } from './proposals.js';
import { Reads, type ReadDone } from './reads.js';
import { ReplicaLoad } from './replica-load.js';
import { type ReplicaListener } from './replica-listener.js';
import { type ReplicaOptions, type ReplicaDependencies } from './replica-dependencies.js';
import { SnapshotInstallation } from './snapshot-installation.js';
import { SnapshotTransfer } from './snapshot-transfer.js';
import { StepAside } from './step-aside.js';
import { Submissions } from './submissions.js';
import { Ticker } from './ticker.js';

/**
 * One member. It runs the consensus core, and decides on the order of all side effects. It works in turns and
 * never blocks. At the end of a turn it takes everything that has arrived from the core as one batch, appends
 * it with one write and one sync, and answers when it is applied.
 *
 * Invariants: messages that depend on a batch leave when it is durable; entries are applied in order, each
 * once; a proposal is answered after its entry was applied here, and so after it was durable; a proposal
 * takes effect at most once, even when it is proposed again after the loss of its leader (see Forwarding).
 */
export class Replica {
  /**
   * True when this member is a learner according to the entries that it has applied. Learners refuse
   * linearizable reads, as in etcd.
   */
  isLearner = false;
  /** The number of leader changes that this member has seen since its start; 0 until it knew a leader. */
  leaderChanges = 0;

  /** For metrics. */
  readonly load: ReplicaLoad;
  private readonly submissions: Submissions;
  private readonly reads = new Reads();
  private readonly logCut: LogCut;
  private readonly transfer: SnapshotTransfer;
  private readonly installation: SnapshotInstallation;
  private readonly queue: ApplyQueue;
  private readonly check: IntegrityCheck;
  private readonly stepAside: StepAside;
  private turnScheduled = false;
  private stopped = false;
  private refused: ProtocolError | undefined;
  private currentlyLeading: number | undefined;
  private currentTerm: number;
  private currentLeader: MemberId = 0n;
  private lastLeader: MemberId = 0n;
  private readonly ticker: Ticker;
  private readonly fastTicker: FastTicker;

  constructor(
    private readonly parts: ReplicaDependencies,
    private readonly options: ReplicaOptions,
    private readonly listener: ReplicaListener,
  ) {
    const { raft, transport, wal, backend, clock, proposer, logger } = parts;
    this.currentTerm = raft.status().term;
    const wake = (): void => this.scheduleTurn();
    const { noSpace } = listener;
    const { disk, spoolDirectory, memberId, machine } = parts;
    this.submissions = new Submissions({ ...listener, raft, proposer, machine, clock, wake }, options);
    transport.onMessage = (message) => this.receive(message);
    transport.onUnreachable = (member) => this.memberUnreachable(member);
    transport.onSendFailed = (member) => this.tell(() => raft.sendFailed(member));
    const fail = (error: Error): void => this.fail(error);
    wal.onFailure = fail;
    backend.onFailure = fail;
    wal.onNoSpace = noSpace;
    backend.onNoSpace = noSpace;
    const flushDurations = new FlushDurations(parts.meter);
    backend.onFlushed = (mark) => {
      flushDurations.observe(backend.stats.lastFlushMs);
      this.tell(() => this.logCut.flushed(mark));
    };
    this.logCut = new LogCut(raft, wal, logger);
    const applyListener: ApplyListener = {
      termBegins: (term) => this.submissions.termBegins(term),
      applied: (entry, result) => this.submissions.settle(entry, result),
      marked: (index) => listener.checks().marked(index),
    };
    this.queue = new ApplyQueue(
      machine,
      clock,
      applyListener,
      new ApplyDurations(parts.meter),
      backend.applied.term,
    );
    this.load = new ReplicaLoad(this.submissions, this.reads, this.queue);
    this.ticker = new Ticker(clock, options.heartbeatMs, () => this.tick());
    this.fastTicker = new FastTicker(clock, options.heartbeatMs, () => this.fastTick());
    this.stepAside = new StepAside({ raft, logger, electionMs: options.electionMs });
    this.check = new IntegrityCheck({
      ...{ memberId, raft, machine, backend, clock, logger },
      send: (messages) => transport.send(messages),
      leader: () => this.currentLeader,
      proposeAsLeader: (kind, payload, done) => this.proposeAsLeader(kind, payload, done),
      askForSnapshot: (done) =>
        this.link.ask({ caller: ownMember, method: 'member-state', payload: encodeMemberId(memberId) }, done),
      isInstalling: () => this.installation.isBusy,
      doubted: () => this.doubted(),
    });
    const common = { raft, backend, disk, logger, logCut: this.logCut, checks: listener.checks };
    this.transfer = new SnapshotTransfer({ ...common, transport, clock, spoolDirectory, wake, fail });
    this.installation = new SnapshotInstallation({
      ...common,
      memberId,
      clock,
      wal,
      turn: () => this.turn(),
      queue: this.queue,
      integrity: () => this.check.integrity,
      replaced: (state) => this.snapshotReplaced(state),
      resumed: () => this.resumed(),
      noSpace,
      fail,
    });
    transport.onSnapshot = (state) => this.tell(() => this.installation.arrived(state));
  }

  /**
   * The state machine has decided on a config entry. `change` is undefined when it refused the change.
   * Returns the configuration from now on.
   */
  configured(change: ConfChange | undefined, index: number): ConfState {
    const confState = this.parts.raft.applyConfChange(change);
    this.transfer.configured(index, confState);
    return confState;
  }

  /**
   * Starts the ticks. If this member is the only voter, it campaigns at once and does not wait for an
   * election timeout.
   */
  start(): void {
    void this.transfer.clearSpool();
    this.check.start();
    if (isSoleVoter(this.status)) this.guard(() => this.parts.raft.campaign());
    this.ticker.start();
    this.scheduleTurn();
  }

  get leader(): MemberId {
    return this.currentLeader;
  }

  /** The Raft term, for response headers. */
  get term(): number {
    return this.currentTerm;
  }

  /** True while this member leads and measures the time of leases. */
  get leads(): boolean {
    return this.currentlyLeading !== undefined;
  }

  /** The term in which this member leads. Undefined when it does not lead. */
  get leadingTerm(): number | undefined {
    return this.currentlyLeading;
  }

  /** The error with which this member refuses everything. Undefined while it serves. */
  get refusal(): ProtocolError | undefined {
    return this.refused;
  }

  get status(): RaftStatus {
    return this.parts.raft.status();
  }

  /** True while this member's data differs from the majority's, or is being repaired. */
  get isDiverged(): boolean {
    return this.queue.isPaused;
  }

  get progress(): ProgressSample {
    const { backend, wal } = this.parts;
    const { lastIndex, commit } = this.status;
    const { noSpace, mustPushBack } = backend.stats;
    return {
      writtenBatch: this.stepAside.written,
      durableBatch: this.stepAside.durable,
      lastIndex,
      commit,
      clusterCommit: Math.max(commit, this.check.highestReported),
      applied: backend.applied.index,
      flushed: backend.flushed.index,
      isApplying: this.queue.size > 0,
      isFlushBlocking: mustPushBack,
      isDiskFull: wal.stats.noSpace || noSpace !== undefined || this.installation.lacksSpace,
    };
  }

  /** The connection between this member and the leader for everything beside Raft. */
  get link(): LeaderLink {
    return this.submissions.link;
  }

  /**
   * Proposes one command. If another member leads, the command goes there, as soon as there is a leader.
   * `done` is called once: with the result after it was applied here, or with an error. After the error
   * "timed out" the outcome is unknown.
   */
  propose(caller: Caller, kind: CommandKind, payload: Uint8Array, done: ProposalDone): void {
    if (this.refused !== undefined) return done(this.refused, undefined);
    this.submissions.propose(caller, kind, payload, done);
  }

  /** Sends a command to the leader even if this member cannot apply it. The outcome is not reported. */
  forwardToLeader(kind: CommandKind, payload: Uint8Array): void {
    if (!this.stopped) this.submissions.forwardToLeader(kind, payload);
  }

  /**
   * Proposes a command that only the leader may propose, and only in its own term. It is never forwarded and
   * never proposed again.
   */
  proposeAsLeader(kind: CommandKind, payload: Uint8Array, done: ProposalDone): void {
    if (this.refused !== undefined) return done(this.refused, undefined);
    this.submissions.proposeAsLeader(kind, payload, done);
  }

  /**
   * Proposes a membership change as soon as no other is under way. Only for the leader. NotLeader means that
   * nothing was begun.
   */
  proposeChange(caller: Caller, command: MembershipCommand, done: ProposalDone): void {
    if (this.refused !== undefined) return done(this.refused, undefined);
    if (!this.leads) return done(ProtocolError.of('NotLeader'), undefined);
    this.submissions.proposeChange(caller, command, done);
  }

  /**
   * Calls back when this member's state includes everything that was committed before this call. It can then
   * serve a linearizable read. The only voter can often call back at once, because it has applied every write
   * that it acknowledged.
   */
  linearizable(done: ReadDone): void {
    if (this.refused !== undefined) return done(this.refused);
    if (this.parts.raft.canReadLocally()) return done(undefined);
    if (this.isLearner) return done(ProtocolError.of('NotSupportedForLearner'));
    this.reads.add(this.parts.clock.now() + this.options.requestTimeoutMs, done);
    this.scheduleTurn();
  }

  /**
   * Begins to hand leadership to a voter. Returns false when this member does not lead, or when `to` cannot
   * lead.
   */
  transferLeadership(to: MemberId): boolean {
    if (this.stopped) return false;
    const isBegun = this.parts.raft.transferLeadership(to);
    this.scheduleTurn();
    return isBegun;
  }

  /** Ends all pending requests with "timed out". After "no leader", SDKs would repeat writes that may take effect. */
  abandonRequests(): void {
    const error = ProtocolError.of('Timeout');
    this.submissions.forgetProposed();
    this.submissions.failAll(error);
    this.reads.failAll(error);
  }

  /** Leaves service, and requests snapshots until one has replaced the damaged data. */
  beginRepair(): void {
    this.check.beginRepair();
  }

  /** Continues with the damaged data, if that is still possible. */
  cancelRepair(): void {
    if (!this.check.isRepairing || this.installation.isBusy || this.parts.machine.haltedBy !== undefined)
      return;
    this.parts.logger.warn('the repair is postponed; this member serves again');
    this.resumed();
  }

  /** Stops the member in order. Proposals under way are answered or fail, and new ones are refused. */
  stop(): void {
    if (this.stopped) return;
    const error = ProtocolError.of('Stopped');
    this.stopped = true;
    this.refused = error;
    this.ticker.stop();
    this.fastTicker.stop();
    this.transfer.stop();
    this.submissions.failAll(error);
    this.reads.failAll(error);
  }

  /** Stops the member because it cannot or must not continue. */
  fail(error: Error): void {
    if (this.stopped) return;
    this.parts.logger.error('stopping the member: it cannot continue safely', { reason: error.message });
    this.stop();
    this.listener.failed(error);
  }

  private tick(): void {
    if (this.stopped) return;
    const { raft, clock, backend } = this.parts;
    const now = clock.now();
    this.reads.expire(now);
    this.submissions.isBehind = backend.stats.mustPushBack;
    this.guard(() => {
      this.submissions.tick();
      raft.tick();
      this.stepAside.tick(now);
      this.check.tick(this.leads);
      for (const request of this.reads.takeRetries(now, false)) raft.readIndex(request);
      this.listener.ticked();
    });
    this.scheduleTurn();
  }

  private receive(message: PeerMessage): void {
    this.tell(() => {
      switch (message.kind) {
        case 'propose':
        case 'propose-refused':
        case 'query':
        case 'query-reply':
          return this.link.receive(message);
        case 'chains':
          return this.check.received(message);
        default:
          if (this.check.mayStep(message) && !this.installation.ignores(message))
            this.parts.raft.step(message);
      }
    });
  }

  /** Runs an event from outside, and then a turn. */
  private tell(action: () => void): void {
    if (this.stopped) return;
    this.guard(action);
    this.scheduleTurn();
  }

  private memberUnreachable(member: MemberId): void {
    this.tell(() => {
      this.parts.raft.sendFailed(member);
      // `this.leader` lags by a turn: it misses a last message of the leader that arrived with this report.
      if (member !== this.status.leader) return;
      this.parts.raft.leaderUnreachable();
      this.fastTicker.start();
    });
  }

  private fastTick(): boolean {
    let isElecting = false;
    this.tell(() => (isElecting = this.parts.raft.fastTick()));
    return isElecting;
  }

  private scheduleTurn(): void {
    if (this.turnScheduled) return;
    this.turnScheduled = true;
    this.parts.clock.defer(() => {
      this.turnScheduled = false;
      this.turn();
    });
  }

  private turn(): void {
    if (this.stopped) return;
    this.guard(() => {
      const { raft, transport, clock } = this.parts;
      const request = this.reads.isGathering ? this.reads.takeRequest(clock.now()) : undefined;
      if (request !== undefined) raft.readIndex(request);
      while (raft.hasWork()) this.perform(raft.takeWork());
      this.applyCommitted();
      if (this.link.hasOutgoing) transport.send(this.link.takeOutgoing());
    });
  }

  private perform(work: Work): void {
    const { raft, wal, transport } = this.parts;
    if (work.roleChange !== undefined) this.roleChanged(work.roleChange);
    if (work.messages.length > 0) transport.send(this.check.filter(work.messages));
    const { persist } = work;
    if (persist !== undefined) {
      const { id, hardState, entries, mustSync, messages } = persist;
      if (hardState !== undefined) this.currentTerm = hardState.term;
      this.stepAside.writing(id);
      wal.append({ hardState, entries, mustSync }, () => {
        if (this.stopped) return;
        this.stepAside.wrote(id);
        this.guard(() => raft.persisted(id));
        if (messages.length > 0) transport.send(this.check.filter(messages));
        this.turn();
      });
    }
    this.queue.add(work.committed);
    for (const { to } of work.snapshots) this.transfer.send(to);
    if (work.install !== undefined) this.installation.begin(work.install);
    for (const read of work.reads) {
      if (read.kind === 'rejected') this.reads.reject(Number(read.request));
      else this.reads.confirm(Number(read.request), read.index, this.parts.backend.applied.index);
    }
  }

  /** Applies committed entries for a while. The rest follows in the next turn. */
  private applyCommitted(): void {
    const last = this.queue.applySlice();
    const { raft, machine } = this.parts;
    if (machine.haltedBy !== undefined) {
      if (isSoleVoter(this.status)) throw machine.haltedBy;
      this.check.beginRepair();
    }
    if (last > 0) {
      raft.applied(last);
      this.logCut.applied(last, this.queue.takeBytes());
      this.reads.applied(last);
      this.check.applied(last);
    }
    if (this.queue.hasWork || raft.hasWork()) this.scheduleTurn();
  }

  private roleChanged(change: RoleChange): void {
    const { role, term, leader } = change;
    this.parts.logger.info('raft role changed', { role, term, leader: leader.toString(16) });
    this.currentLeader = leader;
    if (leader !== 0n && leader !== this.lastLeader) {
      this.lastLeader = leader;
      this.leaderChanges++;
    }
    this.currentlyLeading = role === 'leader' ? term : undefined;
    this.listener.leadershipChanged(this.currentlyLeading);
    if (!this.leads) this.submissions.abandonChanges();
    this.link.roleChanged(change);
    if (leader === 0n) return;
    const now = this.parts.clock.now();
    for (const request of this.reads.takeRetries(now, true)) this.parts.raft.readIndex(request);
    this.listener.leaderKnown();
  }

  /**
   * Sends a snapshot to a member that requested one. It must be newer than everything that the other member
   * has, so an entry without effect is proposed first.
   */
  sendSnapshot(to: MemberId): void {
    const payload = encodeCheckpoints({ term: this.currentTerm, appliedIndex: 0 }, []);
    this.proposeAsLeader(CommandKind.LeaseCheckpoint, payload, (error) => {
      if (error === undefined) this.transfer.offer(to);
    });
  }

  /** This member's state is in doubt. Nothing more is applied to it, and it serves nobody. */
  private doubted(): void {
    this.refused = ProtocolError.of('Unhealthy');
    this.queue.isPaused = true;
    this.listener.doubted();
    this.scheduleTurn();
  }

  /** A snapshot was installed. The leader's snapshots are never in doubt, so this member serves again. */
  private resumed(): void {
    this.check.restored();
    if (!this.stopped) this.refused = undefined;
    this.queue.isPaused = false;
    this.scheduleTurn();
  }

  /** The snapshot at `index` replaced everything before. */
  private snapshotReplaced({ index, term, confState }: SnapshotInstall): void {
    this.listener.checks().replaced();
    this.parts.machine.reload(this.isDiverged);
    this.queue.restartedIn(term);
    this.transfer.configured(index, confState);
    this.submissions.forgetProposed();
    this.reads.applied(index);
    this.listener.restored();
  }

  /**
   * Runs protocol code. If an invariant is broken there, the member stops rather than continue with a wrong
   * state.
   */
  private guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.fail(error instanceof Error ? error : new Error(String(error)));
    }
  }
}
