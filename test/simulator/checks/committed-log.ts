import { joined } from '@conclave/protocol';
import { type ApplyResult } from '../../../apps/server/src/engine/apply/apply-result.js';
import { type Entry } from '../../../apps/server/src/engine/raft/message.js';
import { type Command as StoredCommand } from '../../../apps/server/src/engine/apply/command.js';
import { type Answer, type Command, Model } from '../model/model.js';
import { noRights, type RightsState } from '../model/rights.js';
import { type Invocation } from '../clients/invocation.js';
import { Violation } from '../world/violation.js';
import { decodeConfChange } from '../../../apps/server/src/engine/raft/confchange/conf-change.js';
import { Configuration } from './configuration.js';
import { CommandKind, decodeCommand, modelCommand, responseText } from './commands.js';
import { type HistoryCheck } from './history-check.js';
import { RightsLog } from './rights-log.js';

/** The place of a cluster's founding in its log. The founding is no entry. */
export const foundingIndex = 1;

/** One entry of the committed log, and the state of the world after it. */
export interface Committed {
  readonly kind: Entry['kind'];
  readonly term: number;
  /** The newest term with a leader when the entry was first applied. */
  readonly seenInTerm: number;
  readonly data: Buffer;
  readonly answer: Answer;
  /** The result on the member that applied the entry first. */
  readonly raw: ApplyResult | undefined;
  /** The compact revision after this entry. */
  readonly compacted: number;
  readonly isOutOfSpace: boolean;
  /** Who may do what after this entry. */
  readonly rights: RightsState;
}

/** Commands that only clients propose. */
const ofClients: ReadonlySet<CommandKind> = new Set([
  CommandKind.Put,
  CommandKind.DeleteRange,
  CommandKind.Txn,
  CommandKind.Compact,
  CommandKind.LeaseGrant,
  CommandKind.LeaseRevoke,
]);

/** The life of a lease, as the log shows it: the index of its grant, and that of its end. */
export interface LeaseLife {
  readonly grantedAt: number;
  revokedAt: number;
}

/**
 * Equal requests to one process whose entries are not known yet, and entries of which it is not known which
 * of these requests they belong to.
 */
interface Asked {
  readonly invocations: Invocation[];
  readonly entries: number[];
}

/** Learns when leases are granted, renewed and ended, with true times. */
export interface LeaseWatcher {
  granted(id: bigint, ttlSeconds: number): void;
  revoked(id: bigint, byExpiry: boolean): void;
}

/**
 * The committed log. When a member is the first to apply an entry, the entry goes through the model. Whenever
 * the entry is applied again, there or elsewhere, it must be the same and have the same result. Index 0 is
 * the empty store.
 */
export class CommittedLog {
  model = new Model();
  private readonly rights = new RightsLog();
  readonly entries: Committed[] = [];
  readonly leases = new Map<bigint, LeaseLife[]>();
  leaseWatcher: LeaseWatcher | undefined;
  historyCheck: HistoryCheck | undefined;
  /** Called once, when a member is the first to apply the next entry. */
  onCommit: (() => void) | undefined;
  /** True when members compact by themselves, so that compactions without a client's request are expected. */
  compactsByItself = false;
  /** Returns the newest term that a leader has claimed. */
  term: () => number = () => 0;
  /** The requests to each process, by process, kind and payload. */
  private readonly asked = new Map<string, Asked>();
  /** The proposals in the log, by member, process and number. None may be there twice (K3). */
  private readonly names = new Set<string>();

  constructor(readonly configuration = new Configuration([])) {
    const answer = { error: undefined, revision: 1, text: '' };
    const data = Buffer.alloc(0);
    for (let index = 0; index <= foundingIndex; index++) {
      const term = index;
      this.entries.push({
        kind: 'normal',
        term,
        seenInTerm: term,
        data,
        answer,
        raw: undefined,
        compacted: -1,
        isOutOfSpace: false,
        rights: noRights,
      });
    }
  }

  /** The index of the last entry. */
  get last(): number {
    return this.entries.length - 1;
  }

  /** A client sends a command to a process. */
  propose(boot: bigint, kind: CommandKind, payload: Uint8Array, invocation: Invocation): void {
    const name = nameOf(boot, kind, payload);
    const asked = this.asked.get(name);
    if (asked === undefined) this.asked.set(name, { invocations: [invocation], entries: [] });
    else asked.invocations.push(invocation);
  }

  /** The request was refused before it was proposed, so it must never appear in the log. */
  withdraw(boot: bigint, kind: CommandKind, payload: Uint8Array, invocation: Invocation): void {
    if (invocation.index !== undefined) return;
    const { invocations = [] } = this.asked.get(nameOf(boot, kind, payload)) ?? {};
    const at = invocations.indexOf(invocation);
    if (at >= 0) invocations.splice(at, 1);
  }

  /**
   * The process has answered, with or without success. This also tells which of several equal requests an
   * entry belongs to: a process answers after it has applied the entry, and before it applies another one.
   * Only a physical compaction is answered later.
   */
  answered(
    boot: bigint,
    kind: CommandKind,
    payload: Uint8Array,
    invocation: Invocation,
    succeeded: boolean,
  ): void {
    if (invocation.index !== undefined) return;
    const asked = this.asked.get(nameOf(boot, kind, payload));
    if (asked === undefined || !asked.invocations.includes(invocation)) return;
    const { repliedAt, floor } = invocation;
    const fits = (index: number): boolean => (this.entries[index].answer.error === undefined) === succeeded;
    const isEarlier = (index: number): boolean => index > floor && index < repliedAt && fits(index);
    const place = asked.entries.includes(repliedAt)
      ? asked.entries.indexOf(repliedAt)
      : asked.entries.findIndex(isEarlier);
    if (place < 0) return;
    invocation.index = asked.entries[place];
    asked.entries.splice(place, 1);
    asked.invocations.splice(asked.invocations.indexOf(invocation), 1);
  }

  /** A member applied an entry. Either nobody has applied it before, or it must be equal to the known one. */
  applied(entry: Entry, result: ApplyResult): void {
    if (entry.index <= this.last) this.compareAgain(entry, result);
    else this.add(entry, result);
  }

  /** Forgets the entries after `last`, which a forced recovery has lost. The world must have no leases or users. */
  truncateAfter(last: number): void {
    const kept = this.entries.slice(0, last + 1).map((entry, index) => ({ ...entry, index }));
    this.entries.length = last + 1;
    this.model = new Model();
    for (const entry of kept) {
      if (entry.kind === 'normal' && entry.data.length > 0)
        this.model.apply(modelCommand(decodeCommand(entry.data), entry));
    }
    this.configuration.rebuild(kept.filter(({ kind, raw }) => kind === 'config' && raw?.error === undefined));
  }

  /** True when the lease was in this state after at least one entry from `first` to `last`. */
  leaseWas(id: bigint, state: 'alive' | 'gone', first: number, last: number): boolean {
    for (let index = first; index <= last; index++) {
      if (this.isAlive(id, index) === (state === 'alive')) return true;
    }
    return false;
  }

  isAlive(id: bigint, index: number): boolean {
    return (this.leases.get(id) ?? []).some((life) => life.grantedAt <= index && index < life.revokedAt);
  }

  private compareAgain(entry: Entry, result: ApplyResult): void {
    const before = this.entries[entry.index];
    if (before.term !== entry.term || !before.data.equals(entry.data)) {
      throw new Violation(
        'K2',
        `entry ${entry.index} was committed in term ${before.term}, and is now another one`,
      );
    }
    const { raw } = before;
    if (raw === undefined) return;
    const isSame = raw.error?.reason === result.error?.reason && raw.revision === result.revision;
    if (isSame && Buffer.compare(joined(raw.body), joined(result.body)) === 0) return;
    throw new Violation('R5', `entry ${entry.index} gave another result than where it was applied before`);
  }

  private add(entry: Entry, result: ApplyResult): void {
    const data = Buffer.from(entry.data);
    const isCommand = data.length > 0 && entry.kind === 'normal';
    const stored = isCommand ? decodeCommand(data) : undefined;
    const command = stored === undefined ? ({ kind: 'other' } as const) : modelCommand(stored, entry);
    const answer = this.judge(command, stored, entry, result);
    const { compacted, isOutOfSpace } = this.model;
    const raw = { ...result, body: Uint8Array.from(joined(result.body)) };
    this.entries.push({
      kind: entry.kind,
      term: entry.term,
      seenInTerm: this.term(),
      data,
      answer,
      raw,
      compacted,
      isOutOfSpace,
      rights: this.rights.state,
    });
    if (entry.kind === 'config') this.configure(entry, result);
    else this.compareResult(entry, result, answer);
    if (isCommand) this.assign(data, entry.index);
    if (answer.error === undefined) this.followLease(command, entry.index);
    this.historyCheck?.applied(this.model.revision, compacted);
    const { onCommit } = this;
    this.onCommit = undefined;
    onCommit?.();
  }

  /** The right result of an entry. */
  private judge(
    command: Command,
    stored: StoredCommand | undefined,
    { index }: Entry,
    { error }: ApplyResult,
  ): Answer {
    const { model, rights } = this;
    if (stored === undefined) return model.apply(command);
    const refusal = rights.refusal(stored, index, (lease) => model.keysOf(lease, model.revision));
    if (refusal !== undefined) return { error: refusal, revision: model.revision, text: '' };
    if (stored.kind < CommandKind.AuthEnable) return model.apply(command);
    // The model follows changes of rights, and does not judge which of them are refused.
    if (error === undefined) rights.applied(stored);
    return { error: error?.reason, revision: model.revision, text: '' };
  }

  /** Applies a change of the members. It may also be one that every member refused. */
  private configure({ data, index }: Entry, result: ApplyResult): void {
    const { context, changes } = decodeConfChange(data);
    if (changes.length > 0) this.assign(Buffer.from(context), index);
    if (result.error === undefined) this.configuration.apply(data, index);
  }

  private followLease(command: ReturnType<typeof modelCommand>, index: number): void {
    if (command.kind === 'grant') {
      const lives = this.leases.get(command.id) ?? [];
      lives.push({ grantedAt: index, revokedAt: Number.POSITIVE_INFINITY });
      this.leases.set(command.id, lives);
      this.leaseWatcher?.granted(command.id, Number(command.ttl));
    }
    if (command.kind !== 'revoke' && !(command.kind === 'expire' && command.isOfThisTerm)) return;
    const life = this.leases.get(command.id)?.at(-1);
    if (life === undefined || life.revokedAt <= index) return;
    // The expiry was decided before this lease was granted, so it is about an earlier lease with the same id.
    if (command.kind === 'expire' && command.decidedAt < life.grantedAt) return;
    life.revokedAt = index;
    this.leaseWatcher?.revoked(command.id, command.kind === 'expire');
  }

  private compareResult(entry: Entry, result: ApplyResult, expected: Answer): void {
    const error = result.error?.reason;
    const isCommand = entry.data.length > 0 && entry.kind === 'normal';
    const kind = isCommand ? decodeCommand(entry.data).kind : undefined;
    const text = kind === undefined || error !== undefined ? '' : responseText(kind, joined(result.body));
    const isRight =
      error === expected.error && result.revision === expected.revision && text === expected.text;
    if (isRight) return;
    throw new Violation(
      'R5',
      `entry ${entry.index} (${CommandKind[kind ?? 0] ?? 'empty'}) gave ${error ?? text} at revision ` +
        `${result.revision}; the model says ${expected.error ?? expected.text} at revision ${expected.revision}`,
    );
  }

  /**
   * Finds the request that an entry belongs to. If a process has several equal ones, the answers will tell.
   */
  private assign(data: Buffer, index: number): void {
    const { member, boot, sequence, kind, payload } = decodeCommand(data);
    const name = `${member}/${boot}/${sequence}`;
    if (this.names.has(name))
      throw new Violation('K3', `entry ${index} was proposed once and committed twice`);
    this.names.add(name);
    const asked = this.asked.get(nameOf(boot, kind, payload));
    if (asked !== undefined && asked.invocations.length > asked.entries.length) {
      if (asked.invocations.length === 1) asked.invocations.pop()!.index = index;
      else asked.entries.push(index);
      return;
    }
    const isInternal = !ofClients.has(kind) || (kind === CommandKind.Compact && this.compactsByItself);
    if (!isInternal)
      throw new Violation('K3', `entry ${index} (${CommandKind[kind]}) was asked for by nobody, or twice`);
  }
}

function nameOf(boot: bigint, kind: CommandKind, payload: Uint8Array): string {
  return `${boot}/${kind}/${Buffer.from(payload).toString('latin1')}`;
}
