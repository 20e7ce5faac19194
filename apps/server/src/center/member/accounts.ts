import { accountspb, etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { Injectable } from '@nestjs/common';
import { Member } from '../runtime/runtime.js';
import { RefusedCallError } from './member-calls.js';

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
export interface Accounts {
  /**
   * @param isLatest False: as far as the member of this center knows. It answers without the others, and may be
   * behind them.
   */
  describe(name: string, isLatest: boolean): Promise<Account>;
  /** @param address The address of the client. Those with many wrong passwords wait for themselves only. */
  isRightPassword(name: string, password: string, address: string): Promise<boolean>;
}

/** Asks the member that this config center belongs to. */
@Injectable()
export class MemberAccounts implements Accounts {
  constructor(private readonly member: Member) {}

  async describe(name: string, isLatest: boolean): Promise<Account> {
    const request = accountspb.DescribeUserRequest.encode({ name, linearizable: isLatest }).finish();
    const message = await this.member.call('/conclave.v1.Accounts/DescribeUser', request);
    const { is_enabled, exists, roles, since, auth_revision } =
      accountspb.DescribeUserResponse.decode(message);
    return { isEnabled: is_enabled, exists, roles, since, authRevision: auth_revision };
  }

  async isRightPassword(name: string, password: string, address: string): Promise<boolean> {
    const request = etcdserverpb.AuthenticateRequest.encode({ name, password }).finish();
    try {
      await this.member.call('/etcdserverpb.Auth/Authenticate', request, address);
      return true;
    } catch (error) {
      if (error instanceof RefusedCallError && error.status === GrpcStatus.InvalidArgument) return false;
      throw error;
    }
  }
}
