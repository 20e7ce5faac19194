import { type Profile, type Session } from './access.js';

/** The role with full access, and the name of the user who must have it while authentication is enabled. */
export const rootRole = 'root';

const keysRolePrefix = 'keys:readwrite:';

/** The role that lets an etcd client read and write the keys with this prefix. An empty prefix means all keys. */
export function keysRole(prefix: string): string {
  return keysRolePrefix + prefix;
}

/** The key prefix of a {@link keysRole}; undefined for other roles. */
export function prefixOfKeysRole(role: string): string | undefined {
  return role.startsWith(keysRolePrefix) ? role.slice(keysRolePrefix.length) : undefined;
}

export type UserKind = 'password' | 'person' | 'group' | 'pipeline';

/** Users without a password have their kind in their name, as in `group:ops`. */
export function userKind(name: string): UserKind {
  return (['person', 'group', 'pipeline'] as const).find((kind) => name.startsWith(`${kind}:`)) ?? 'password';
}

/** A user who signs in through the provider, with the profile of the last sign-in. */
export interface Person extends Profile {
  readonly issuer: string;
  readonly subject: string;
  /** Milliseconds since the Unix epoch. */
  readonly signedInAt?: number;
  /** Set for a removed person, who cannot sign in again. */
  readonly isBlocked?: true;
}

/** A user of the store. App tokens are not included. */
export interface User {
  readonly name: string;
  /** `root`, config roles such as `config:editor:prod/shop/*`, and any other roles of the store. */
  readonly roles: readonly string[];
  /**
   * Why the caller can neither remove this user nor revoke its root role: it is the user `root`, the caller, or the
   * user with which a standalone center connects to the store.
   */
  readonly protection?: 'root' | 'self' | 'center';
  /** Only root gets it. */
  readonly person?: Person;
}

/** A role or a token for an environment or app that does not exist is rejected with the reason `unknown-name`. */
export interface UnknownNames {
  /** Accepts an environment or app that does not exist yet. Default: false. */
  readonly allowUnknown?: boolean | undefined;
}

export interface CreateUser extends UnknownNames {
  readonly name: string;
  /** At most 72 bytes in UTF-8. */
  readonly password: string;
  /** See {@link GrantRole.role}. */
  readonly roles?: readonly string[];
}

export interface GrantRole extends UnknownNames {
  /** `root`, `config:ROLE:ENV/APP/NAMESPACE` or `keys:readwrite:PREFIX`. The role is created if necessary. */
  readonly role: string;
}

export interface ResetPassword {
  readonly password: string;
}

export interface ChangePassword {
  readonly oldPassword: string;
  readonly password: string;
}

/** `name` is `group:` and the value in the provider's claim. */
export type CreateGroup = Omit<CreateUser, 'password'>;

/**
 * Users and their roles: `CenterClient.users`. An app's admin can list, grant and revoke the roles within that app,
 * and sees no others. The remaining methods, except `changeOwnPassword`, require the root role.
 */
export class UsersClient {
  constructor(
    private readonly http: {
      get<T>(path: string): Promise<T>;
      send<T>(method: string, path: string, body: unknown): Promise<T>;
    },
  ) {}

  list(): Promise<readonly User[]> {
    return this.http.get('/users');
  }
  create(user: CreateUser | CreateGroup): Promise<User> {
    return this.http.send('POST', '/users', user);
  }
  /** A person loses their roles and sessions, and stays listed as blocked. */
  async delete(name: string): Promise<void> {
    await this.http.send('DELETE', pathOf(name), {});
  }
  /** Lets a removed person sign in again, without their former roles. */
  unblock(name: string): Promise<User> {
    return this.http.send('DELETE', `${pathOf(name)}/block`, {});
  }
  /** Granting a role that the user already has changes nothing. A group exists once a member of it has signed in. */
  grantRole(name: string, role: string, { allowUnknown }: UnknownNames = {}): Promise<User> {
    return this.http.send('POST', `${pathOf(name)}/roles`, { role, allowUnknown });
  }
  revokeRole(name: string, role: string): Promise<User> {
    return this.http.send('DELETE', `${pathOf(name)}/roles`, { role });
  }
  /** Ends the user's sessions. */
  async resetPassword(name: string, password: string): Promise<void> {
    await this.http.send('PUT', `${pathOf(name)}/password`, { password });
  }
  /** Ends the caller's sessions. A browser gets a new one. */
  changeOwnPassword(change: ChangePassword): Promise<Session> {
    return this.http.send('PUT', '/session/password', change);
  }
}

function pathOf(name: string): string {
  return `/users/${encodeURIComponent(name)}`;
}
