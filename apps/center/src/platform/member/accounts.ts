import { GrpcError } from '@conclave/grpc';
import { accountspb, etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { LRUCache } from 'lru-cache';
import { entriesUpTo } from '../runtime/cache-limit.js';
import { type Member } from '../runtime/runtime.js';
import { RejectedCallError } from '../store/store-errors.js';

/** A user, as the store has it now. */
export interface Account {
  /** True when the store has authentication. */
  readonly isEnabled: boolean;
  readonly exists: boolean;
  readonly roles: readonly string[];
  /** The auth revision that made the user or last changed the password. */
  readonly since: bigint;
  /** The present auth revision. */
  readonly authRevision: bigint;
}

/** The users of the store. */
export abstract class Accounts {
  /** True when the store cannot report password changes, so that sessions must keep the password to detect them. */
  abstract readonly needsPassword: boolean;
  /**
   * @param isLatest False: as far as the member of this center knows. It answers without the others, and may be
   * behind them.
   */
  abstract describe(name: string, isLatest: boolean): Promise<Account>;
  /** The roles of several users, at least as current as an account that was just read. Most of the names may not exist. */
  abstract rolesOfAll(names: readonly string[], asOf: Account): Promise<readonly string[]>;
  /** @param address The address of the client. Those with many wrong passwords wait for themselves only. */
  abstract isRightPassword(name: string, password: string, address: string): Promise<boolean>;
  /** Rechecks the password of an existing login. It is not a guess, so it is not throttled. */
  abstract isCurrentPassword(name: string, password: string | undefined): Promise<boolean>;
}

/** Asks the member that this config center belongs to. */
export class MemberAccounts implements Accounts {
  readonly needsPassword = false;
  private readonly known = new LRUCache<string, Account>(entriesUpTo(20_000));

  constructor(private readonly member: Member) {}

  /** {@link Account.since} already shows a change. */
  isCurrentPassword(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async describe(name: string, isLatest: boolean): Promise<Account> {
    const request = accountspb.DescribeUserRequest.encode({ name, linearizable: isLatest }).finish();
    const message = await this.member.call('/conclave.v1.Accounts/DescribeUser', request);
    const { is_enabled, exists, roles, since, auth_revision } =
      accountspb.DescribeUserResponse.decode(message);
    return { isEnabled: is_enabled, exists, roles, since, authRevision: auth_revision };
  }

  async rolesOfAll(names: readonly string[], { authRevision }: Account): Promise<readonly string[]> {
    const roles: string[] = [];
    for (const name of names) {
      const known = this.known.get(name);
      const account = known?.authRevision === authRevision ? known : await this.describe(name, false);
      this.known.set(name, account);
      roles.push(...account.roles);
    }
    return roles;
  }

  async isRightPassword(name: string, password: string, address: string): Promise<boolean> {
    const request = etcdserverpb.AuthenticateRequest.encode({ name, password }).finish();
    try {
      await this.member.call('/etcdserverpb.Auth/Authenticate', request, address);
      return true;
    } catch (error) {
      // Any other rejection, such as that of a full store, says nothing about the password.
      const cause = error instanceof RejectedCallError ? error.cause : undefined;
      if (cause instanceof GrpcError && cause.code === GrpcStatus.InvalidArgument) return false;
      throw error;
    }
  }
}
