import { Buffer } from 'node:buffer';
import { etcdserverpb, membershippb, ProtocolError, WireWriter } from '@conclave/protocol';
import { applyChange } from '../raft/confchange/apply-change.js';
import { type ConfChange, type ConfChangeType } from '../raft/confchange/conf-change.js';
import { type ConfState, type MemberId } from '../raft/message.js';
import { type ClusterState } from './cluster-state.js';
import { CommandKind, commandKind, commandPayload } from './command.js';

/** The kinds of commands in config entries. */
export type MembershipKind = CommandKind.MemberAdd | CommandKind.MemberRemove | CommandKind.MemberPromote;

/** The member's name in a removal by a forced recovery; other removals have no name. */
export const forcedRemovalName = 'forced';

/** The change of one member. */
export interface MemberChange {
  readonly kind: MembershipKind;
  readonly member: etcdserverpb.Member;
}

/** Several changes that take effect together. */
export interface MembersChange {
  readonly kind: CommandKind.MembersChange;
  readonly changes: membershippb.MembersChange;
}

/** The command in the context of a config entry. */
export type MembershipCommand = MemberChange | MembersChange;

/** The single changes of a command. */
export function singleChanges(command: MembershipCommand): readonly MemberChange[] {
  if (command.kind !== CommandKind.MembersChange) return [command];
  const { add, promote, remove } = command.changes;
  const known = (ID: MemberId): etcdserverpb.Member => etcdserverpb.Member.fromPartial({ ID });
  return [
    ...add.map((member) => ({ kind: CommandKind.MemberAdd, member }) as const),
    ...promote.map((id) => ({ kind: CommandKind.MemberPromote, member: known(id) }) as const),
    ...remove.map((id) => ({ kind: CommandKind.MemberRemove, member: known(id) }) as const),
  ];
}

/**
 * Translates a command into a change for the consensus core. `encode` makes the context. Several changes go
 * through a joint configuration.
 */
export function confChangeOf(
  command: MembershipCommand,
  encode: (kind: CommandKind, payload: Uint8Array) => Uint8Array,
): ConfChange {
  const changes = singleChanges(command).map(({ kind, member }) => {
    return { type: changeTypeOf(kind, member), member: member.ID };
  });
  const { kind } = command;
  if (kind !== CommandKind.MembersChange) {
    const context = encode(kind, etcdserverpb.Member.encode(command.member).finish());
    return { changes, transition: 'auto', context };
  }
  const context = encode(kind, membershippb.MembersChange.encode(command.changes).finish());
  return { changes, transition: 'implicit', context };
}

/** Translates the change of one member into a change of the configuration. */
export function changeTypeOf(kind: MembershipKind, member: etcdserverpb.Member): ConfChangeType {
  switch (kind) {
    case CommandKind.MemberAdd:
      return member.isLearner ? 'add-learner' : 'add-voter';
    case CommandKind.MemberPromote:
      return 'add-voter';
    case CommandKind.MemberRemove:
      return 'remove';
  }
}

/**
 * The rules for changing the members. They are checked when the change is applied, on the replicated rows, so
 * that every member decides alike. They are also checked before it is proposed, so that most mistakes cost no
 * entry.
 */
export class Membership {
  constructor(private readonly cluster: ClusterState) {}

  /**
   * Checks one change against the rows.
   *
   * @throws ProtocolError MemberNotFound (also for removed ids), MemberExist, PeerURLExist, MemberNotLearner
   */
  check(kind: MembershipKind, member: etcdserverpb.Member): void {
    const { cluster } = this;
    const { ID: id, peerURLs } = member;
    const known = cluster.member(id);
    if (cluster.wasRemoved(id)) throw ProtocolError.of('MemberNotFound');
    switch (kind) {
      case CommandKind.MemberAdd:
        if (known !== undefined) throw ProtocolError.of('MemberExist');
        this.checkUrls(id, peerURLs);
        return;
      case CommandKind.MemberPromote:
        if (known === undefined) throw ProtocolError.of('MemberNotFound');
        if (!known.isLearner) throw ProtocolError.of('MemberNotLearner');
        return;
      case CommandKind.MemberRemove:
        if (known === undefined) throw ProtocolError.of('MemberNotFound');
        return;
    }
  }

  /** @throws ProtocolError MemberNotFound, PeerURLExist */
  checkUpdate({ ID, peerURLs }: etcdserverpb.MemberUpdateRequest): void {
    if (this.cluster.member(ID) === undefined) throw ProtocolError.of('MemberNotFound');
    this.checkUrls(ID, peerURLs);
  }

  /** Changes the peer URLs of a member, and nothing else. @throws ProtocolError like `checkUpdate` */
  update(request: etcdserverpb.MemberUpdateRequest): Uint8Array {
    this.checkUpdate(request);
    const member = this.cluster.member(request.ID)!;
    this.cluster.setMember({ ...member, peerURLs: request.peerURLs });
    return this.listBody(2);
  }

  /**
   * Stores the name and client URLs that a member publishes. That adds no member, except in stores that were
   * founded before they held the configuration.
   */
  publish(published: etcdserverpb.Member): void {
    const { name, clientURLs } = published;
    const member = this.cluster.member(published.ID);
    if (member !== undefined) this.cluster.setMember({ ...member, name, clientURLs });
    else if (this.cluster.confState === undefined) this.cluster.setMember(published);
  }

  /**
   * Checks whether a config entry may take effect. If it may not, the core is told so.
   *
   * @throws ProtocolError like `check`; Unhealthy when the configuration in force does not allow it.
   */
  checkEntry(change: ConfChange): void {
    const { confState } = this.cluster;
    if (confState !== undefined && applyChange(confState, change).refused !== undefined) {
      throw ProtocolError.of('Unhealthy');
    }
    if (change.changes.length === 0) return;
    const asked = singleChanges(commandOf(change));
    this.checkAll(asked);
    const isMeant = change.changes.every(({ type, member }, at) => {
      const single = asked[at] as MemberChange | undefined;
      return single?.member.ID === member && type === changeTypeOf(single.kind, single.member);
    });
    if (!isMeant || asked.length !== change.changes.length) throw ProtocolError.of('MemberNotFound');
  }

  /** Checks all changes against the rows. @throws ProtocolError like `check` */
  checkAll(changes: readonly MemberChange[]): void {
    const urls = new Set<string>();
    for (const { kind, member } of changes) {
      this.check(kind, member);
      for (const url of member.peerURLs) {
        if (urls.has(url)) throw ProtocolError.of('PeerURLExist');
        urls.add(url);
      }
    }
  }

  /**
   * Applies a checked change to the rows and returns the fields of the response. Members that a joint
   * configuration removes are still needed, so their rows are removed when it is left.
   *
   * @param confState The configuration from now on.
   */
  perform(change: ConfChange, confState: ConfState): Uint8Array {
    if (change.changes.length === 0) {
      this.removeOthers(confState);
      return new Uint8Array(0);
    }
    const changes = singleChanges(commandOf(change));
    const isJoint = confState.outgoing.length > 0;
    const added: Uint8Array[] = [];
    for (const { kind, member } of changes) {
      if (kind === CommandKind.MemberAdd) added.push(etcdserverpb.Member.encode(member).finish());
      if (kind !== CommandKind.MemberRemove || !isJoint) this.performSingle(kind, member);
    }
    if (added.length === 0) return this.listBody(2);
    const writer = new WireWriter();
    for (const row of added) writer.message(2, row);
    return Buffer.concat([writer.take(), this.listBody(3)]);
  }

  private performSingle(kind: MembershipKind, member: etcdserverpb.Member): void {
    const { cluster } = this;
    switch (kind) {
      case CommandKind.MemberAdd:
        return cluster.setMember(member);
      case CommandKind.MemberPromote:
        return cluster.setMember({ ...cluster.member(member.ID)!, isLearner: false });
      case CommandKind.MemberRemove:
        return cluster.removeMember(member.ID, member.name === forcedRemovalName ? 'forced' : 'requested');
    }
  }

  private removeOthers({ voters, learners }: ConfState): void {
    const stay = new Set([...voters, ...learners]);
    for (const { ID } of this.cluster.members) if (!stay.has(ID)) this.cluster.removeMember(ID, 'requested');
  }

  /** All members, encoded as a repeated field of a response. */
  listBody(field: number): Uint8Array {
    const writer = new WireWriter();
    for (const member of this.cluster.members) {
      writer.message(field, etcdserverpb.Member.encode(member).finish());
    }
    return writer.take();
  }

  /** The number of learners. */
  get learners(): number {
    return this.cluster.members.filter(({ isLearner }) => isLearner).length;
  }

  private checkUrls(id: MemberId, urls: readonly string[]): void {
    const isTaken = this.cluster.members.some(
      (other) => other.ID !== id && other.peerURLs.some((url) => urls.includes(url)),
    );
    if (isTaken) throw ProtocolError.of('PeerURLExist');
  }
}

function commandOf(change: ConfChange): MembershipCommand {
  const kind = commandKind(change.context);
  const payload = commandPayload(change.context);
  switch (kind) {
    case CommandKind.MemberAdd:
    case CommandKind.MemberRemove:
    case CommandKind.MemberPromote:
      return { kind, member: etcdserverpb.Member.decode(payload) };
    case CommandKind.MembersChange:
      return { kind, changes: membershippb.MembersChange.decode(payload) };
    default:
      throw ProtocolError.of('MemberNotFound');
  }
}
