import { GrpcStatus, ProtocolError } from '@conclave/protocol';
import { type KeySeek } from '../mvcc/interval-set.js';
import { type AuthState } from './auth-state.js';
import { type Caller, unnamedByCertificate } from './caller.js';
import { type LeaseWriters } from './lease-writers.js';
import { type TouchedKeys } from './touched-keys.js';
import { type UserRights } from './user-rights.js';

/**
 * What a caller needs while authentication is on:
 *
 * - `nothing`: everybody may do it.
 * - `user`: every user may do it.
 * - `administrator`: the user needs the role root.
 * - keys and leases: the user needs a right for each of them.
 * - `unexamined`: the request came while authentication was off. It must be made again.
 */
export type NeededAccess = 'nothing' | 'user' | 'administrator' | 'unexamined' | TouchedKeys;

/** Decides what a caller may do, by the replicated users and roles. */
export class AccessCheck {
  constructor(
    private readonly auth: AuthState,
    private readonly writers: LeaseWriters,
    private readonly keysOf: (lease: bigint) => KeySeek,
  ) {}

  /**
   * Returns the error with which the caller must be refused, or undefined. Without authentication everything
   * is allowed.
   */
  refusalOf(caller: Caller, needed: NeededAccess): ProtocolError | undefined {
    if (!this.auth.isEnabled || needed === 'nothing' || caller.kind === 'member') return undefined;
    if (caller === unnamedByCertificate) return certificateDoesNotCount();
    if (caller.kind === 'nobody') return ProtocolError.of('UserEmpty');
    if (needed === 'unexamined') return ProtocolError.of('AuthOldRevision');
    const rights = this.auth.isCurrent(caller) ? this.auth.rightsOf(caller.name) : undefined;
    if (rights === undefined) {
      // A new login gets another token, but no other certificate.
      return ProtocolError.of(caller.hasCertificate ? 'PermissionDenied' : 'InvalidAuthToken');
    }
    if (needed === 'user' || rights.isAdministrator) return undefined;
    if (needed !== 'administrator' && this.allows(caller, rights, needed)) return undefined;
    return ProtocolError.of('PermissionDenied');
  }

  private allows(caller: Caller, rights: UserRights, touched: TouchedKeys): boolean {
    const { read, written, leases, readLeases } = touched;
    for (const bounds of read) if (!rights.mayRead(bounds)) return false;
    for (const bounds of written) if (!rights.mayWrite(bounds)) return false;
    for (const lease of readLeases) if (!rights.mayReadAll(this.keysOf(lease))) return false;
    return leases.length === 0 || this.mayWriteLeases(caller, rights, leases);
  }

  private mayWriteLeases({ name }: Caller, rights: UserRights, leases: readonly bigint[]): boolean {
    const user = { name, authRevision: this.auth.revision };
    for (const lease of leases) {
      if (!this.writers.mayWriteAll(lease, user, () => rights.mayWriteAll(this.keysOf(lease)))) return false;
    }
    return true;
  }
}

/** etcd refuses these requests, too. Its message names no remedy. */
function certificateDoesNotCount(): ProtocolError {
  return ProtocolError.unnamed(
    GrpcStatus.InvalidArgument,
    "the JSON API does not accept the common name of a client certificate as a user, because it may be a proxy's: send the token " +
      'from POST /v3/auth/authenticate in the Authorization header, or use gRPC',
  );
}
