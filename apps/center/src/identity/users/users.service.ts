import { type IncomingHttpHeaders } from 'node:http';
import {
  CenterError,
  type ChangePassword,
  type CreateUser,
  prefixOfKeysRole,
  rootRole,
  type User,
} from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { Access, addressOf } from '../../platform/access/access.js';
import { type Principal } from '../../platform/access/principal.js';
import { Accounts } from '../../platform/member/accounts.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { Member } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { placeOf } from '../token/token-names.js';
import { canonicalRole, checkPassword, checkUserName, heldRole } from './user-input.js';

/** The store has no call that returns the roles of several users. */
const parallelReads = 16;

const protections: Readonly<Record<NonNullable<User['protection']>, string>> = {
  root: 'authentication requires the user root with the role root',
  self: 'you would lock yourself out, so another administrator must do it',
  center: 'this config center connects to the store as that user',
};

/** Manages the users of the store, except app tokens, and records each change in the audit log. */
@Injectable()
export class UsersService {
  constructor(
    private readonly users: StoreUsers,
    private readonly accounts: Accounts,
    private readonly member: Member,
    private readonly writer: StoreWriter,
    private readonly access: Access,
  ) {}

  async list(principal: Principal): Promise<readonly User[]> {
    principal.checkAdministrator();
    const names = (await this.users.users()).filter((name) => placeOf(name) === undefined);
    const found: (User | undefined)[] = [];
    for (let at = 0; at < names.length; at += parallelReads) {
      const batch = names.slice(at, at + parallelReads);
      found.push(...(await Promise.all(batch.map((name) => this.find(principal, name)))));
    }
    return found.filter((user) => user !== undefined);
  }

  async create(principal: Principal, { name, password, roles }: CreateUser): Promise<User> {
    principal.checkAdministrator();
    checkUserName(name);
    checkPassword(password);
    const wanted = new Set((roles ?? []).map(canonicalRole));
    if ((await this.find(principal, name)) !== undefined) {
      const message = `the user '${name}' already exists; nothing was changed`;
      throw new CenterError({ code: 'already-exists', field: 'name', message });
    }
    await this.users.addUser(name, password);
    await this.writer.recordApplied(principal.actor, { action: 'user-created', subject: name });
    try {
      for (const role of wanted) await this.grant(principal, name, role);
    } catch (cause) {
      const message = `the user '${name}' was created, but may lack roles; check them and grant the missing ones`;
      throw new CenterError({ code: 'unknown-outcome', message }, { cause });
    }
    return this.get(principal, name);
  }

  async delete(principal: Principal, name: string): Promise<void> {
    principal.checkAdministrator();
    checkUnprotected(await this.get(principal, name), 'remove');
    await this.users.deleteUser(name);
    await this.writer.recordApplied(principal.actor, { action: 'user-deleted', subject: name });
  }

  async grantRole(principal: Principal, name: string, role: string): Promise<User> {
    principal.checkAdministrator();
    const wanted = canonicalRole(role);
    const user = await this.get(principal, name);
    if (heldRole(user.roles, wanted) !== undefined) return user;
    await this.grant(principal, name, wanted);
    return this.get(principal, name);
  }

  /** The role stays in the store, because deleting it would race with a grant to another user. */
  async revokeRole(principal: Principal, name: string, role: string): Promise<User> {
    principal.checkAdministrator();
    const user = await this.get(principal, name);
    const held = heldRole(user.roles, role);
    if (held === undefined) {
      const message = `the user '${name}' does not have the role '${role}'; nothing was changed`;
      throw new CenterError({ code: 'not-found', field: 'role', message });
    }
    if (held === rootRole) checkUnprotected(user, 'revoke the root role of');
    await this.users.revokeRole(name, held);
    await this.writer.recordApplied(principal.actor, { action: 'role-revoked', subject: name, detail: held });
    return this.get(principal, name);
  }

  async resetPassword(principal: Principal, name: string, password: string): Promise<void> {
    principal.checkAdministrator();
    checkPassword(password);
    await this.get(principal, name);
    await this.setPassword(name, password);
    await this.writer.recordApplied(principal.actor, { action: 'password-reset', subject: name });
  }

  /** Returns the cookie of a new session. */
  async changeOwnPassword(
    principal: Principal,
    change: ChangePassword,
    headers: IncomingHttpHeaders,
  ): Promise<string> {
    const name = principal.user;
    if (name === undefined || placeOf(name) !== undefined) {
      const message = 'only a logged-in user can change their own password; nothing was changed';
      throw new CenterError({ code: 'invalid', message });
    }
    checkPassword(change.password);
    if (!(await this.accounts.isRightPassword(name, change.oldPassword, addressOf(headers)))) {
      const message = 'the current password is incorrect; nothing was changed';
      throw new CenterError({ code: 'invalid', field: 'oldPassword', message });
    }
    await this.setPassword(name, change.password);
    await this.writer.recordApplied(principal.actor, { action: 'password-changed', subject: name });
    return this.access.logIn({ name, password: change.password }, headers);
  }

  private async setPassword(name: string, password: string): Promise<void> {
    if (name === this.member.remote?.user) {
      const message =
        `cannot change the password of '${name}': ${protections.center}; nothing was changed; ` +
        'use `conclave user passwd`, then restart the center with the new password';
      throw new CenterError({ code: 'conflict', message });
    }
    await this.users.changePassword(name, password);
  }

  private async grant(principal: Principal, name: string, role: string): Promise<void> {
    await this.users.ensureRole(role);
    const key = prefixOfKeysRole(role);
    if (key !== undefined) await this.users.grantRight(role, { key, isPrefix: true, access: 'readwrite' });
    await this.users.grantRole(name, role);
    await this.writer.recordApplied(principal.actor, { action: 'role-granted', subject: name, detail: role });
  }

  private async find(principal: Principal, name: string): Promise<User | undefined> {
    const { exists, roles } = await this.accounts.describe(name, true);
    if (!exists) return undefined;
    if (name === rootRole) return { name, roles, protection: 'root' };
    if (name === this.member.remote?.user) return { name, roles, protection: 'center' };
    return name === principal.user ? { name, roles, protection: 'self' } : { name, roles };
  }

  private async get(principal: Principal, name: string): Promise<User> {
    const user = placeOf(name) === undefined ? await this.find(principal, name) : undefined;
    if (user !== undefined) return user;
    throw new CenterError({ code: 'not-found', message: `there is no user '${name}'; nothing was changed` });
  }
}

function checkUnprotected({ name, protection }: User, action: string): void {
  if (protection === undefined) return;
  const message = `cannot ${action} '${name}': ${protections[protection]}; nothing was changed`;
  throw new CenterError({ code: 'conflict', message });
}
