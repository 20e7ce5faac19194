import { Buffer } from 'node:buffer';
import { etcdserverpb } from '@conclave/protocol';
import { assert } from '../platform/assert.js';
import { type Backend } from '../backend/backend.js';
import { type ConfState, type MemberId } from '../raft/message.js';
import { decodeConfState, encodeConfState } from './conf-state-row.js';

const memberPrefix = 'member/';
const removedPrefix = 'removed/';
const alarmPrefix = 'alarm/';
const versionKey = 'clusterVersion';
const confStateKey = 'confState';

/** Whether a client requested a member's removal, or a forced recovery excluded the member. */
export type Removal = 'requested' | 'forced';

/** The values of `removed/<id>`. A row that was stored by 0.5.0 or earlier always has the first. */
const removalRows: Readonly<Record<Removal, Uint8Array>> = {
  requested: new Uint8Array(0),
  forced: Uint8Array.of(1),
};

/** An alarm that a member raised. It stays until an operator disarms it. */
export interface RaisedAlarm {
  readonly memberId: MemberId;
  readonly alarm: etcdserverpb.AlarmType;
}

/** A member in the founding of a new cluster. */
export interface FoundingRow {
  readonly id: MemberId;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/**
 * The replicated data about the cluster itself: the present and the removed members, the configuration, the
 * cluster's version and the alarms. It is stored in table `meta` (`member/<id>`, `removed/<id>`, `confState`,
 * `alarm/<id>/<kind>`, `clusterVersion`), with a copy in memory.
 *
 * Invariant: a removed id never becomes a member again.
 */
export class ClusterState {
  private readonly memberById = new Map<MemberId, etcdserverpb.Member>();
  private readonly removedIds = new Map<MemberId, Removal>();
  private alarmList: RaisedAlarm[] = [];
  private versionText: string | undefined;
  private confStateHeld: ConfState | undefined;

  constructor(private readonly backend: Backend) {
    this.reload();
  }

  /** Writes the rows of a new cluster. */
  static found(backend: Backend, members: readonly FoundingRow[], confState: ConfState): void {
    for (const { id, name, peerUrls } of members) {
      const row = etcdserverpb.Member.fromPartial({ ID: id, name, peerURLs: [...peerUrls] });
      backend.put('meta', memberKey(id), etcdserverpb.Member.encode(row).finish());
    }
    backend.put('meta', confStateKey, encodeConfState(confState));
  }

  /** Deletes the members, the removed ids and the alarms, so that the data can found another cluster. */
  static reset(backend: Backend): void {
    const keys: string[] = [];
    for (const prefix of [memberPrefix, removedPrefix, alarmPrefix])
      backend.scan('meta', prefix, `${prefix}\xff`, {}, (key) => void keys.push(key));
    for (const key of keys) backend.delete('meta', key);
  }

  /** The configuration at the applied mark. Undefined when the store never had one. @throws BackendError */
  static storedConfState(backend: Backend): ConfState | undefined {
    const row = backend.get('meta', confStateKey);
    return row === undefined ? undefined : decodeConfState(row);
  }

  /** Reads everything from the backend again, because a snapshot replaced its rows. @throws BackendError */
  reload(): void {
    const { backend } = this;
    this.memberById.clear();
    this.removedIds.clear();
    this.alarmList = [];
    backend.scan('meta', memberPrefix, `${memberPrefix}\xff`, {}, (_key, value) => {
      const member = etcdserverpb.Member.decode(Buffer.from(value));
      this.memberById.set(member.ID, member);
    });
    backend.scan('meta', removedPrefix, `${removedPrefix}\xff`, {}, (key, value) => {
      const removal = value.length === 0 ? 'requested' : 'forced';
      this.removedIds.set(BigInt(`0x${key.slice(removedPrefix.length)}`), removal);
    });
    backend.scan('meta', alarmPrefix, `${alarmPrefix}\xff`, {}, (_key, value) => {
      const { memberID, alarm } = etcdserverpb.AlarmMember.decode(Buffer.from(value));
      this.alarmList.push({ memberId: memberID, alarm });
    });
    this.confStateHeld = ClusterState.storedConfState(backend);
    const version = backend.get('meta', versionKey);
    this.versionText = version === undefined ? undefined : Buffer.from(version).toString('utf8');
  }

  /** All members, ordered by id. */
  get members(): readonly etcdserverpb.Member[] {
    return [...this.memberById.values()].sort((a, b) => (a.ID < b.ID ? -1 : 1));
  }

  /** The number of members that were removed. */
  get removedCount(): number {
    return this.removedIds.size;
  }

  /** The number of members. */
  get size(): number {
    return this.memberById.size;
  }

  /** The configuration at the applied mark. Undefined when the store never had one. */
  get confState(): ConfState | undefined {
    return this.confStateHeld;
  }

  get alarms(): readonly RaisedAlarm[] {
    return this.alarmList;
  }

  /** Undefined until the first leader has set it. */
  get version(): string | undefined {
    return this.versionText;
  }

  isRaised(alarm: etcdserverpb.AlarmType): boolean {
    return this.alarmList.some((raised) => raised.alarm === alarm);
  }

  member(id: MemberId): etcdserverpb.Member | undefined {
    return this.memberById.get(id);
  }

  /** True when this id belonged to a removed member. It never becomes false again. */
  wasRemoved(id: MemberId): boolean {
    return this.removedIds.has(id);
  }

  /** Undefined unless the member was removed. */
  removalOf(id: MemberId): Removal | undefined {
    return this.removedIds.get(id);
  }

  /** Adds a member, or replaces its data. */
  setMember(member: etcdserverpb.Member): void {
    assert(!this.removedIds.has(member.ID), 'a removed member does not come back under its id');
    this.memberById.set(member.ID, member);
    this.backend.put('meta', memberKey(member.ID), etcdserverpb.Member.encode(member).finish());
  }

  /** Removes a member. Its id can never be used again. */
  removeMember(id: MemberId, removal: Removal): void {
    this.memberById.delete(id);
    this.removedIds.set(id, removal);
    this.backend.delete('meta', memberKey(id));
    this.backend.put('meta', `${removedPrefix}${idText(id)}`, removalRows[removal]);
  }

  /**
   * Stores the configuration. It must be written with the entry that changed it, so that it is always the one
   * at the applied mark.
   */
  setConfState(confState: ConfState): void {
    this.confStateHeld = confState;
    this.backend.put('meta', confStateKey, encodeConfState(confState));
  }

  setVersion(version: string): void {
    this.versionText = version;
    this.backend.put('meta', versionKey, Buffer.from(version, 'utf8'));
  }

  /** Raises an alarm. Returns false when it was raised already. */
  raise(raised: RaisedAlarm): boolean {
    if (this.find(raised) !== undefined) return false;
    this.alarmList.push(raised);
    const { memberId: memberID, alarm } = raised;
    this.backend.put('meta', alarmKey(raised), etcdserverpb.AlarmMember.encode({ memberID, alarm }).finish());
    return true;
  }

  /** Disarms an alarm. Returns false when it was not raised. */
  disarm(raised: RaisedAlarm): boolean {
    const found = this.find(raised);
    if (found === undefined) return false;
    this.alarmList = this.alarmList.filter((other) => other !== found);
    this.backend.delete('meta', alarmKey(raised));
    return true;
  }

  private find({ memberId, alarm }: RaisedAlarm): RaisedAlarm | undefined {
    return this.alarmList.find((other) => other.memberId === memberId && other.alarm === alarm);
  }
}

function memberKey(id: MemberId): string {
  return `${memberPrefix}${idText(id)}`;
}

function idText(id: MemberId): string {
  return id.toString(16).padStart(16, '0');
}

function alarmKey({ memberId, alarm }: RaisedAlarm): string {
  return `${alarmPrefix}${idText(memberId)}/${alarm}`;
}
