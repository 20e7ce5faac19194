import { Buffer } from 'node:buffer';
import { type Caller, callerBytes, decodeCaller, nobody } from '../auth/caller.js';
import { assert } from '../platform/assert.js';

/**
 * The format of a command. Every normal entry of the log has one. All integers are big endian.
 *
 *   0      format: 1 or 2; a newer one is refused (the member must be upgraded before it can apply it)
 *   1      kind
 *   2-9    member that proposed it
 *   10-17  boot: a random number of that member's process
 *   18-23  sequence within that boot, from 1
 *   24-    only in format 2: the caller (see auth/caller.ts)
 *   then   payload: the protobuf request of that kind, exactly as the client sent it
 *
 * A cluster writes format 1 until its first user or role. That command is the first one in format 2, and all
 * later ones follow it (see chains.ts).
 *
 * Example, put of key "a" with value "b" by member 0x1, boot 0x2, sequence 3:
 *   01 01 0000000000000001 0000000000000002 000000000003 0a0161 120162
 *
 * (member, boot, sequence) identifies a proposal for ever. So a proposal that is sent twice is applied only
 * once.
 */
export type CommandFormat = 1 | 2;
/** The newest format that this version reads and writes. */
export const newestCommandFormat: CommandFormat = 2;
/** Sequences have 48 bits. */
const sequenceEnd = 2 ** 48;
/** The length of the fields that both formats have. */
const commandHeaderBytes = 24;

/** The kinds of commands. They are part of the log's format, so a number must never be reused. */
export enum CommandKind {
  Put = 1,
  DeleteRange = 2,
  Txn = 3,
  Compact = 4,
  LeaseGrant = 5,
  LeaseRevoke = 6,
  /**
   * Revokes an expired lease. The payload has the term and the last applied entry of the leader that found it
   * expired (u64 each), and then the id as i64.
   */
  LeaseExpire = 7,
  Alarm = 8,
  /** The name and client URLs that a member publishes, as etcdserverpb.Member. */
  MemberAttributes = 9,
  /** The cluster version as UTF-8 semver. */
  ClusterVersion = 10,
  /** An etcdserverpb.MemberUpdateRequest. */
  MemberUpdate = 11,
  /**
   * The remaining time of leases. The payload has the leader's term and last applied entry (u64 each), and
   * then the id (i64) and the seconds (u64) of each lease.
   */
  LeaseCheckpoint = 12,
  /**
   * A change of one member, as etcdserverpb.Member. This kind and the following ones are only in the context
   * of config entries, never in normal entries.
   */
  MemberAdd = 13,
  MemberRemove = 14,
  MemberPromote = 15,
  /**
   * Several changes of members at once, as conclave.v1.MembersChange. Only in the context of config entries.
   */
  MembersChange = 16,
  /** The kinds from here to RoleRevokePermission exist only in format 2. */
  AuthEnable = 17,
  AuthDisable = 18,
  /**
   * The caller has given the right password. The payload is the SHA-256 of the new token, or empty when the
   * token proves itself. A payload of 60 bytes is a new bcrypt hash of that password.
   */
  Login = 19,
  /** An etcdserverpb.AuthUserAddRequest with the hash instead of the password. */
  UserAdd = 20,
  UserDelete = 21,
  /** An etcdserverpb.AuthUserChangePasswordRequest with the hash instead of the password. */
  UserChangePassword = 22,
  UserGrantRole = 23,
  UserRevokeRole = 24,
  RoleAdd = 25,
  RoleDelete = 26,
  RoleGrantPermission = 27,
  RoleRevokePermission = 28,
  /** Completes a restore (see commands/restore.ts). It exists in both formats. */
  Restore = 29,
}

/** One process of a member, which proposes commands. */
export class Proposer {
  /** Member and boot as they are in every header. */
  readonly bytes = Buffer.allocUnsafe(16);

  constructor(
    readonly member: bigint,
    readonly boot: bigint,
  ) {
    this.bytes.writeBigUInt64BE(member, 0);
    this.bytes.writeBigUInt64BE(boot, 8);
  }

  /** True when this process made the command. */
  made(command: Uint8Array): boolean {
    return this.bytes.compare(command, 2, 2 + this.bytes.length) === 0;
  }
}

/** Identifies a proposal for ever. `sequence` counts the proposals of one process. */
export interface CommandIdentity {
  readonly member: bigint;
  readonly boot: bigint;
  readonly sequence: number;
}

/** Thrown when an entry is damaged or was written by a newer version. The member must stop. */
export class CommandFormatError extends Error {
  override readonly name = 'CommandFormatError';
}

/** A command that is not numbered yet. */
export interface UnnumberedCommand {
  readonly format: CommandFormat;
  readonly kind: CommandKind;
  /** Format 1 does not have it. */
  readonly caller: Caller;
  readonly payload: Uint8Array;
}

/** Encodes a command. The payload is copied. */
export function encodeCommand(
  { format, kind, caller, payload }: UnnumberedCommand,
  proposer: Proposer,
  sequence: number,
): Buffer {
  assert(
    Number.isSafeInteger(sequence) && sequence > 0 && sequence < sequenceEnd,
    'command sequence in range',
  );
  const payloadAt = commandHeaderBytes + (format === 1 ? 0 : caller.encoded.length);
  const bytes = Buffer.allocUnsafe(payloadAt + payload.length);
  bytes[0] = format;
  bytes[1] = kind;
  bytes.set(proposer.bytes, 2);
  bytes.writeUIntBE(sequence, 18, 6);
  if (format > 1) bytes.set(caller.encoded, commandHeaderBytes);
  bytes.set(payload, payloadAt);
  return bytes;
}

/** True when the bytes are long enough for a command's identity. */
export function hasIdentity(data: Uint8Array): boolean {
  return data.length >= commandHeaderBytes;
}

/** The format of a command. Its header must be complete. */
export function formatOf(command: Uint8Array): CommandFormat {
  return command[0] === 1 ? 1 : 2;
}

/** The caller of a command. Its header must be complete. A command of format 1 does not know its caller. */
export function callerOf(command: Uint8Array): Caller {
  return formatOf(command) === 1 ? nobody : decodeCaller(command, commandHeaderBytes);
}

/** The offset of the payload. The header must be complete. */
export function payloadStart(command: Uint8Array): number {
  return commandHeaderBytes + (command[0] === 1 ? 0 : callerBytes(command, commandHeaderBytes));
}

/** Makes a new proposal of the same command, by the process that made the first one. */
export function renumberCommand(command: Uint8Array, sequence: number): Buffer {
  const bytes = Buffer.from(command);
  bytes.writeUIntBE(sequence, 18, 6);
  return bytes;
}

/** The sequence of a command. Its header must be complete. */
export function sequenceOf(command: Uint8Array): number {
  let sequence = 0;
  for (let at = 18; at < commandHeaderBytes; at++) sequence = sequence * 256 + command[at];
  return sequence;
}

/**
 * Reads the kind of a command, and checks that its header is complete.
 *
 * @throws CommandFormatError for data that is too short, of an unknown kind or of a newer format.
 */
export function commandKind(data: Uint8Array): CommandKind {
  if (!hasIdentity(data)) {
    throw new CommandFormatError(`log entry of ${data.length} bytes is shorter than a command's header`);
  }
  if (data[0] === 0 || data[0] > newestCommandFormat) {
    throw new CommandFormatError(
      `log entry has command format ${data[0]}, this version reads formats up to ${newestCommandFormat}: ` +
        'start the version of Conclave that wrote this data directory, or a newer one',
    );
  }
  if (CommandKind[data[1]] === undefined) {
    throw new CommandFormatError(`log entry has the unknown command kind ${data[1]}`);
  }
  return data[1];
}

/** A view of a command's payload. */
export function commandPayload(data: Uint8Array): Buffer {
  const start = payloadStart(data);
  return Buffer.from(data.buffer, data.byteOffset + start, data.length - start);
}

/** A command with its whole header. To apply a command, kind and payload are enough. */
export interface Command extends CommandIdentity {
  readonly kind: CommandKind;
  readonly caller: Caller;
  /** A view of the entry's data. */
  readonly payload: Buffer;
}

/**
 * Decodes a command without copying its payload.
 *
 * @throws CommandFormatError like {@link commandKind}.
 */
export function decodeCommand(data: Uint8Array): Command {
  const kind = commandKind(data);
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  return {
    kind,
    caller: callerOf(data),
    member: bytes.readBigUInt64BE(2),
    boot: bytes.readBigUInt64BE(10),
    sequence: bytes.readUIntBE(18, 6),
    payload: commandPayload(data),
  };
}
