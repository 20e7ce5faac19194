import { type IncomingHttpHeaders } from 'node:http';
import {
  CenterError,
  type ChangePassword,
  type CreateGroup,
  parseGrant,
  prefixOfKeysRole,
  rootRole,
  type UnknownNames,
  type User,
  type UserKind,
  userKind,
} from '@conclave/center-api';
import { namesOfActor } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Catalogue } from '../../catalogue/catalogue.js';
import { Access, addressOf } from '../../platform/access/access.js';
import { IdentityRows } from '../../platform/access/identity-rows.js';
import { LinkedAccounts } from '../../platform/access/linked-accounts.js';
import { type Principal } from '../../platform/access/principal.js';
import { Accounts } from '../../platform/member/accounts.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { Member } from '../../platform/runtime/runtime.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { placeOf } from '../token/token-names.js';
import { checkAppAdmin, checkKeepsAdmin, checkManagesRole, placeOfRole, visibleUser } from './delegation.js';
import { People } from './people.js';
import {
  canonicalRole,
  checkHasPassword,
  checkPassword,
  checkUserName,
  heldRole,
  invalid,
} from './user-input.js';

/** The store has no call that returns the roles of several users. */
const parallelReads = 16;

const protections: Readonly<Record<NonNullable<User['protection']>, string>> = {
  root: 'authentication requires the user root with the role root',
  self: 'you would lock yourself out, so another administrator must do it',
  center: 'this config center connects to the store as that user',
};

const whenMissing: Readonly<Record<UserKind, string>> = {
  password: '; the names of people and groups begin with person: or group:',
  person: '; a person exists after their first sign-in, and the console then shows them their username',
  group: '; a group exists once one of its members has signed in, or root has added it',
  pipeline: "; root adds a pipeline's user with its rule",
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
    private readonly people: People,
    private readonly links: LinkedAccounts,
    private readonly rows: IdentityRows,
    private readonly catalogue: Catalogue,
  ) {}

  async list(principal: Principal): Promise<readonly User[]> {
    checkAppAdmin(principal);
    const all = new Set([...(await this.users.users()), ...(await this.people.names())]);
    const names = [...all].filter((name) => placeOf(name) === undefined);
    const found: (User | undefined)[] = [];
    for (let at = 0; at < names.length; at += parallelReads) {
      const batch = names.slice(at, at + parallelReads);
      found.push(...(await Promise.all(batch.map((name) => this.find(principal, name)))));
    }
    return found
      .filter((user) => user !== undefined)
      .map((user) => visibleUser(principal, user))
      .filter(({ roles }) => principal.isAdministrator || roles.length > 0);
  }

  async create(
    principal: Principal,
    { name, password, roles, allowUnknown }: CreateGroup & { readonly password?: string },
  ): Promise<User> {
    principal.checkAdministrator();
    checkUserName(name);
    if (userKind(name) === 'password') checkPassword(password ?? '');
    else if (password) checkHasPassword(name);
    const wanted = new Set((roles ?? []).map(canonicalRole));
    if ((await this.find(principal, name)) !== undefined) {
      const message = `the user '${name}' already exists; nothing was changed`;
      throw new CenterError({ code: 'already-exists', field: 'name', message });
    }
    if (allowUnknown !== true) for (const role of wanted) await this.checkNames(principal, role);
    await this.users.addUser(name, password || undefined);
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
    const user = await this.get(principal, name);
    checkUnprotected(user, 'remove');
    if (user.person !== undefined) return this.people.remove(principal.actor, name, user.person);
    if (userKind(name) === 'pipeline') await this.checkHasNoRule(name);
    await this.users.deleteUser(name);
    await this.writer.recordApplied(principal.actor, { action: 'user-deleted', subject: name });
  }

  async unblock(principal: Principal, name: string): Promise<User> {
    principal.checkAdministrator();
    const { person } = await this.get(principal, name);
    if (person?.isBlocked !== true) throw invalid('name', `'${name}' is not blocked`);
    await this.people.unblock(principal.actor, name, person);
    return this.get(principal, name);
  }

  async grantRole(
    principal: Principal,
    name: string,
    role: string,
    { allowUnknown }: UnknownNames = {},
  ): Promise<User> {
    checkAppAdmin(principal);
    const wanted = canonicalRole(role);
    checkManagesRole(principal, wanted);
    // Such a role would outlast the group or the pipeline through which the caller is an admin.
    if (!principal.isAdministrator && (await this.links.isAmong(name, namesOfActor(principal.actor)))) {
      const message =
        'you cannot grant a role to one of your own accounts; nothing was changed; ask another admin';
      throw new CenterError({ code: 'forbidden', field: 'name', message });
    }
    if (wanted === rootRole && userKind(name) === 'pipeline')
      throw invalid(
        'role',
        'a pipeline cannot have the role root, which could bypass approvals; grant config roles',
      );
    if (allowUnknown !== true) await this.checkNames(principal, wanted);
    const user = await this.grantee(principal, name);
    if (heldRole(user.roles, wanted) === undefined) await this.grant(principal, name, wanted);
    return visibleUser(principal, await this.get(principal, name));
  }

  /** The role stays in the store, because deleting it would race with a grant to another user. */
  async revokeRole(principal: Principal, name: string, role: string): Promise<User> {
    checkAppAdmin(principal);
    checkManagesRole(principal, role);
    const user = await this.get(principal, name);
    const held = heldRole(user.roles, role);
    if (held === undefined) {
      const message = `the user '${name}' does not have the role '${role}'; nothing was changed`;
      throw new CenterError({ code: 'not-found', field: 'role', message });
    }
    checkKeepsAdmin(principal, name, held);
    if (held === rootRole) checkUnprotected(user, 'revoke the root role of');
    await this.users.revokeRole(name, held);
    await this.record(principal, 'role-revoked', name, held);
    return visibleUser(principal, await this.get(principal, name));
  }

  async resetPassword(principal: Principal, name: string, password: string): Promise<void> {
    principal.checkAdministrator();
    checkHasPassword(name);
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
    checkHasPassword(name);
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

  private async checkNames(principal: Principal, role: string): Promise<void> {
    const { env = '*', app = '*' } = parseGrant(role) ?? {};
    const place = { ...(env !== '*' && { env }), ...(app !== '*' && { app }) };
    await this.catalogue.requireKnown(place, principal, 'allow unknown names to grant the role in advance');
  }

  private async grant(principal: Principal, name: string, role: string): Promise<void> {
    await this.users.ensureRole(role);
    const key = prefixOfKeysRole(role);
    if (key !== undefined) await this.users.grantRight(role, { key, isPrefix: true, access: 'readwrite' });
    await this.users.grantRole(name, role);
    await this.record(principal, 'role-granted', name, role);
  }

  /** The app's team can read what its admins change. */
  private record(
    { actor, isAdministrator }: Principal,
    action: `role-${'granted' | 'revoked'}`,
    subject: string,
    role: string,
  ): Promise<void> {
    return this.writer.recordApplied(actor, {
      action,
      subject,
      detail: role,
      ...(!isAdministrator && placeOfRole(role)),
    });
  }

  /** The store's user is created here for a group that a sign-in has reported, and for an unblocked person. */
  private async grantee(principal: Principal, name: string): Promise<User> {
    const isNewGroup = userKind(name) === 'group' && (await this.find(principal, name)) === undefined;
    if (isNewGroup && (await this.people.isKnownGroup(name))) {
      checkUserName(name);
      await this.users.addUser(name, undefined).catch(tolerate('UserAlreadyExist'));
    }
    const user = await this.get(principal, name);
    if (user.person?.isBlocked === true)
      throw invalid('name', `'${name}' was removed, and root must unblock them first`);
    if (user.person !== undefined) await this.people.ensureUser(name);
    return user;
  }

  /** etcd cannot tell a recreated user, so only deleting the rule ends its sessions for good. */
  private async checkHasNoRule(name: string): Promise<void> {
    const rule = (await this.rows.list('rules')).find(({ row }) => row.user === name);
    if (rule === undefined) return;
    const message = `a pipeline rule uses '${name}'; nothing was changed; remove it first: conclave config pipeline remove ${rule.name}`;
    throw new CenterError({ code: 'conflict', message });
  }

  private async find(principal: Principal, name: string): Promise<User | undefined> {
    const { exists, roles } = await this.accounts.describe(name, true);
    const person = userKind(name) === 'person' ? await this.people.find(name) : undefined;
    if (!exists && person === undefined) return undefined;
    if (name === rootRole) return { name, roles, protection: 'root' };
    if (name === this.member.remote?.user) return { name, roles, protection: 'center' };
    return { name, roles, ...(name === principal.user && { protection: 'self' }), ...(person && { person }) };
  }

  private async get(principal: Principal, name: string): Promise<User> {
    const user = placeOf(name) === undefined ? await this.find(principal, name) : undefined;
    if (user !== undefined) return user;
    const message = `there is no user '${name}'; nothing was changed${whenMissing[userKind(name)]}`;
    throw new CenterError({ code: 'not-found', message });
  }
}

function checkUnprotected({ name, protection }: User, action: string): void {
  if (protection === undefined) return;
  const message = `cannot ${action} '${name}': ${protections[protection]}; nothing was changed`;
  throw new CenterError({ code: 'conflict', message });
}
