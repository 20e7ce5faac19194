import { type NeededAccess } from '../../auth/access-check.js';
import { type AuthState } from '../../auth/auth-state.js';
import { type Caller } from '../../auth/caller.js';
import { type Lessor } from '../../lease/lessor.js';
import { type MvccStore } from '../../mvcc/mvcc-store.js';
import { type Entry } from '../../raft/message.js';
import { type ClusterState } from '../cluster-state.js';
import { commandPayload } from '../command.js';
import { type Effect, type Slices } from '../effect.js';
import { type KvMachine } from '../kv-machine.js';
import { type Membership } from '../membership.js';
import { type RestoreState } from '../restore-state.js';
import { type Revocations } from '../revocations.js';

/** The replicated state that commands change. */
export interface CommandTarget {
  readonly kv: KvMachine;
  readonly store: MvccStore;
  readonly lessor: Lessor;
  readonly revocations: Revocations;
  readonly cluster: ClusterState;
  readonly membership: Membership;
  readonly auth: AuthState;
  readonly restore: RestoreState;
  /** Called when a restore has raised the revision and compacted there. */
  readonly raised?: (() => void) | undefined;
  /** Called when a compaction was applied. Its work is still to be done, in slices. */
  readonly compacted: () => void;
  /** Called when the members, or data about them, have changed. */
  readonly membersChanged: () => void;
  /** Called when the entry `index` was a login. The digest is that of the user's new token. */
  readonly loggedIn: (tokenDigest: Uint8Array, index: number, user: Caller) => void;
}

/**
 * Defines one kind of command. All members must decide alike, so nothing here may depend on a clock, on
 * chance or on a local setting.
 */
export interface CommandDefinition {
  /**
   * True when the command may make the store larger. A NOSPACE alarm then refuses it. A function decides from
   * the entry's data.
   */
  readonly takesSpace: boolean | ((data: Uint8Array) => boolean);
  /** True when a CORRUPT alarm refuses the command. */
  readonly isRefusedWhenCorrupt: boolean;
  /**
   * What the caller needs while authentication is on. `nothing` is right only for commands that no client can
   * cause. A function finds the touched keys in the entry's data.
   */
  readonly access: 'nothing' | 'user' | 'administrator' | ((data: Uint8Array) => NeededAccess);
  /**
   * `leader` means that only the leader may propose the command, and that it is never forwarded. Such
   * commands depend on the leader's clock or change the members.
   */
  readonly proposer: 'any member' | 'leader';
  /** True when a member accepts the command even though its store cannot keep up. Default false. */
  readonly isUrgent?: boolean;
  /** True when the command exists only in format 2. Default false. */
  readonly isOfFormat2?: boolean;
  /** The name in etcd's metrics, if it differs from that of the kind. */
  readonly metricName?: string;
  /** Applies the command. Undefined for kinds that are only in the context of config entries. */
  readonly apply: ((target: CommandTarget, entry: Entry) => Effect | Slices<Effect>) | undefined;
}

/** Makes the `apply` of a command whose payload is one protobuf message. */
export function applying<T>(
  decoder: { decode(bytes: Uint8Array): T },
  apply: (target: CommandTarget, request: T, entry: Entry) => Effect | Slices<Effect>,
): CommandDefinition['apply'] {
  return (target, entry) => apply(target, decoder.decode(commandPayload(entry.data)), entry);
}
