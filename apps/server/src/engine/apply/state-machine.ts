import { etcdserverpb, ProtocolError } from '@conclave/protocol';
import { AccessCheck, type NeededAccess } from '../auth/access-check.js';
import { AuthState, type Concerned } from '../auth/auth-state.js';
import { type Caller, ownMember } from '../auth/caller.js';
import { LeaseWriters } from '../auth/lease-writers.js';
import { type Backend } from '../backend/backend.js';
import { type Lessor } from '../lease/lessor.js';
import { type ChangeSet, type MvccStore } from '../mvcc/mvcc-store.js';
import { assert } from '../platform/assert.js';
import { type ConfChange, decodeConfChange } from '../raft/confchange/conf-change.js';
import { type ConfState, type Entry } from '../raft/message.js';
import { type ApplyResult } from './apply-result.js';
import { Chains, type Integrity } from './chains.js';
import { ClusterState } from './cluster-state.js';
import { callerOf, CommandFormatError, CommandKind, commandKind, formatOf } from './command.js';
import { type CommandDefinition, type CommandTarget } from './commands/command-definition.js';
import { commandTable } from './commands/command-table.js';
import { answered, type Effect, refused, type Slices } from './effect.js';
import { KvMachine } from './kv-machine.js';
import { Membership } from './membership.js';
import { RestoreState } from './restore-state.js';
import { Revocations } from './revocations.js';

/** What the state machine needs. */
export interface StateMachineDependencies {
  readonly backend: Backend;
  readonly store: MvccStore;
  readonly lessor: Lessor;
}

/** The callbacks of the state machine. */
export interface StateMachineListener {
  /** Called with every entry and its result, before any other callback. */
  readonly applied?: ((entry: Entry, result: ApplyResult) => void) | undefined;
  /** Called with the changes of each revision, before the proposer gets its answer. */
  readonly changed: (changes: ChangeSet) => void;
  /** Called when a compaction was applied. Its work is still to be done, in slices. */
  readonly compacted: () => void;
  /** Called when a restore has raised the revision and compacted there. */
  readonly raised?: (() => void) | undefined;
  /**
   * Called exactly once for each config entry, to tell the consensus core. `change` is undefined when the
   * entry is refused and changes nothing. Returns the configuration from now on.
   */
  readonly configured: (change: ConfChange | undefined, index: number) => ConfState;
  /** Called when the members, or data about them, have changed. */
  readonly membersChanged: () => void;
  /** Called when the rights of these users have changed, before anybody learns of later changes. */
  readonly rightsChanged: (concerned: Concerned) => void;
  /** Called when the entry `index` was a login. The digest is that of the user's new token. */
  readonly loggedIn: (tokenDigest: Uint8Array, index: number, user: Caller) => void;
}

/**
 * The replicated state machine. It applies committed entries to the store and returns their results. It
 * depends only on state and entry, and on no clock, chance or local setting. So every member has the same
 * state and the same result at the same index.
 *
 * Invariants: entries come in order, each index once; all changes of an entry are in the same backend
 * boundary as its applied mark. So after a crash an entry is applied completely or not at all, and never
 * twice.
 */
export class StateMachine {
  readonly cluster: ClusterState;
  readonly membership: Membership;
  readonly kv: KvMachine;
  readonly chains: Chains;
  readonly auth: AuthState;
  readonly access: AccessCheck;
  readonly restore: RestoreState;
  /**
   * Set when an entry has met damage. It may be half applied, so no backend boundary may follow, and nothing may be
   * read or applied, until a snapshot has replaced the state.
   */
  haltedBy: Error | undefined;
  private readonly writers = new LeaseWriters();
  /** The caller of the command that is being applied. */
  private caller = ownMember;
  private readonly target: CommandTarget;
  private readonly revocations = new Revocations();
  /** The long command that is being applied, between two of its slices. */
  private running: Slices<Effect> | undefined;
  /**
   * False when there is only one member. It has no other to compare its chains with, so it does not compute
   * them.
   */
  private isChained: boolean;

  constructor(
    private readonly parts: StateMachineDependencies,
    private readonly listener: StateMachineListener,
  ) {
    this.cluster = new ClusterState(parts.backend);
    this.membership = new Membership(this.cluster);
    const { store, lessor } = parts;
    this.kv = new KvMachine(store, lessor, (lease) => this.writers.attached(lease, this.caller));
    this.chains = new Chains(parts.backend);
    this.auth = new AuthState(parts.backend);
    this.access = new AccessCheck(
      this.auth,
      this.writers,
      (lease) => (from) => lessor.keysOf(lease, from, 1).at(0),
    );
    this.isChained = this.cluster.size > 1;
    this.restore = new RestoreState(parts.backend);
    const { kv, cluster, membership, auth, revocations, restore } = this;
    this.target = { kv, store, lessor, revocations, cluster, membership, auth, restore, ...listener };
  }

  /**
   * Applies the next committed entry, or one slice of it. Returns undefined when the entry has more slices.
   * The caller must then pass the same entry again before any other.
   */
  apply(entry: Entry): ApplyResult | undefined {
    const { backend } = this.parts;
    if (this.haltedBy !== undefined) throw this.haltedBy;
    const { index } = backend.applied;
    if (entry.index !== index + 1) assert(false, `entry ${entry.index} follows ${index}`);
    const effect = this.advance(entry);
    if (effect === undefined) return undefined;
    if (this.isChained) this.chains.fold(entry, effect.result);
    backend.setApplied({ index: entry.index, term: entry.term });
    this.listener.applied?.(entry, effect.result);
    const concerned = this.auth.takeConcerned();
    if (concerned !== undefined) this.listener.rightsChanged(concerned);
    if (effect.changes !== undefined && effect.changes.count > 0) this.listener.changed(effect.changes);
    return effect.result;
  }

  /**
   * Does one slice of a compaction's work. It ends a backend boundary, so that the work becomes durable
   * without another entry. If an entry is being applied in slices, the end of that entry is the boundary
   * instead.
   */
  compactSlice(rows: number): void {
    const { backend, store } = this.parts;
    if (this.haltedBy !== undefined) throw this.haltedBy;
    store.compactSlice(rows);
    if (this.running === undefined) backend.setApplied(backend.applied);
  }

  /** Stores the result of comparing this member with the others. Must be called between two entries. */
  judge(integrity: Integrity): void {
    const { backend } = this.parts;
    this.chains.judge(integrity);
    if (this.running === undefined) backend.setApplied(backend.applied);
  }

  /** Halts if the error shows damage, and rethrows it otherwise. */
  halt(error: unknown): void {
    this.haltedBy = this.parts.store.view.damage.report(error);
  }

  /** The index of the last entry that was applied completely. */
  get appliedIndex(): number {
    return this.parts.backend.applied.index;
  }

  /**
   * True when an entry is applied in part. It must be passed again before anything else happens to the store.
   */
  get isRunning(): boolean {
    return this.running !== undefined;
  }

  /** Reads everything in memory again, because a snapshot replaced the rows of the backend. */
  reload(wasDamaged = false): void {
    assert(this.running === undefined, 'no entry is half applied');
    const { store, lessor } = this.parts;
    if (wasDamaged) store.discard();
    this.haltedBy = undefined;
    store.reload();
    lessor.reload();
    this.cluster.reload();
    this.chains.reload();
    this.auth.reload();
    this.restore.reload();
    this.writers.forgetAll();
    this.isChained = this.cluster.size > 1;
    this.revocations.reloaded((id) => lessor.has(id));
    this.listener.membersChanged();
    this.listener.rightsChanged('everybody');
  }

  /** Calls back when the lease is revoked, or at once when it does not exist. */
  whenRevoked(id: bigint, callback: () => void): void {
    if (!this.parts.lessor.has(id)) return callback();
    this.revocations.add(id, callback);
  }

  /**
   * Applies an entry. A refused command changes nothing. Errors of the protocol are results; all others stop
   * the member.
   */
  private advance(entry: Entry): Effect | undefined {
    if (entry.data.length === 0) return answered(this.parts.store);
    if (entry.kind === 'config') return this.configure(entry);
    try {
      const running = this.running ?? this.begin(entry);
      if (!isSlices(running)) return running;
      const step = running.next();
      this.running = step.done === true ? undefined : running;
      return step.done === true ? step.value : undefined;
    } catch (error) {
      this.running = undefined;
      if (!(error instanceof ProtocolError)) throw error;
      return refused(this.parts.store, error);
    }
  }

  private configure(entry: Entry): Effect {
    const { configured } = this.listener;
    const change = decodeConfChange(entry.data);
    try {
      // A change without a command leaves a joint configuration. The leader makes it by itself.
      if (change.context.length > 0) this.admit(change.context);
      this.membership.checkEntry(change);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      configured(undefined, entry.index);
      return refused(this.parts.store, error);
    }
    const confState = configured(change, entry.index);
    const body = this.membership.perform(change, confState);
    this.cluster.setConfState(confState);
    this.isChained = this.cluster.size > 1;
    this.listener.membersChanged();
    return answered(this.parts.store, body);
  }

  /** @throws ProtocolError when the command is refused; CommandFormatError when it is unreadable */
  private begin(entry: Entry): Effect | Slices<Effect> {
    const command = this.admit(entry.data);
    if (this.cluster.alarms.length > 0) this.refuseUnderAlarm(command, entry.data);
    if (command.apply === undefined) {
      const name = CommandKind[commandKind(entry.data)];
      throw new CommandFormatError(`a normal log entry has the kind of a config entry, ${name}`);
    }
    return command.apply(this.target, entry);
  }

  /**
   * Checks whether the caller of a command may have it applied. That was checked when the command was proposed,
   * but the rights may have changed since.
   *
   * @throws ProtocolError UserEmpty, InvalidAuthToken, PermissionDenied
   */
  private admit(data: Uint8Array): CommandDefinition {
    const command = commandTable[commandKind(data)];
    if (formatOf(data) > this.chains.format) this.chains.raiseFormat(formatOf(data));
    this.caller = callerOf(data);
    if (!this.auth.isEnabled) return command;
    const needed: NeededAccess = typeof command.access === 'function' ? command.access(data) : command.access;
    const refusal = this.access.refusalOf(this.caller, needed);
    if (refusal !== undefined) throw refusal;
    return command;
  }

  /** @throws ProtocolError Corrupt, NoSpace */
  private refuseUnderAlarm({ takesSpace, isRefusedWhenCorrupt }: CommandDefinition, data: Uint8Array): void {
    const { CORRUPT, NOSPACE } = etcdserverpb.AlarmType;
    if (isRefusedWhenCorrupt && this.cluster.isRaised(CORRUPT)) throw ProtocolError.of('Corrupt');
    if (!this.cluster.isRaised(NOSPACE)) return;
    if (typeof takesSpace === 'function' ? takesSpace(data) : takesSpace) throw ProtocolError.of('NoSpace');
  }
}

function isSlices(effect: Effect | Slices<Effect>): effect is Slices<Effect> {
  return 'next' in effect;
}
