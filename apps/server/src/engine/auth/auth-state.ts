import { Buffer } from 'node:buffer';
import { type Backend, type ByteString } from '../backend/backend.js';
import { byBytes, decodeAccount, encodeAccount, type Role, type User } from './account.js';
import { type Login } from './caller.js';
import { UserRights } from './user-rights.js';

const userPrefix = 'auth/user/';
const rolePrefix = 'auth/role/';
const stateKey = 'auth/state';

/** The users whom a change concerns. */
export type Concerned = 'everybody' | ReadonlySet<string>;

interface StateRow {
  readonly isEnabled: boolean;
  readonly revision: number;
}

/** The state of a store that never had a user. */
const firstState: StateRow = { isEnabled: false, revision: 1 };

/**
 * The replicated users and roles, and whether authentication is on. They are stored in the table `meta`
 * (`auth/state`, `auth/user/<name>`, `auth/role/<name>`), with a copy in memory. Only commands change them.
 *
 * Invariant: `revision` grows with each change, and never otherwise.
 */
export class AuthState {
  private readonly userByName = new Map<string, User>();
  private readonly roleByName = new Map<string, Role>();
  /** The rights of users, as far as they were needed since the last change that concerns them. */
  private readonly rights = new Map<string, UserRights>();
  private state = firstState;
  private concerned: Concerned | undefined;

  constructor(private readonly backend: Backend) {
    this.reload();
  }

  /** Reads everything from the backend again, because a snapshot replaced its rows. @throws BackendError */
  reload(): void {
    const { backend } = this;
    this.userByName.clear();
    this.roleByName.clear();
    this.rights.clear();
    const row = backend.get('meta', stateKey);
    this.state = row === undefined ? firstState : (decodeAccount(row) as StateRow);
    backend.scan('meta', userPrefix, `${userPrefix}\xff`, {}, (_key, value) => {
      const user = decodeAccount(value) as User;
      this.userByName.set(user.name, user);
    });
    backend.scan('meta', rolePrefix, `${rolePrefix}\xff`, {}, (_key, value) => {
      const role = decodeAccount(value) as Role;
      this.roleByName.set(role.name, role);
    });
  }

  get isEnabled(): boolean {
    return this.state.isEnabled;
  }

  /** The auth revision. Each change of a user, a role or the state makes a new one. */
  get revision(): number {
    return this.state.revision;
  }

  get users(): Iterable<User> {
    return this.userByName.values();
  }

  get userNames(): readonly string[] {
    return [...this.userByName.keys()].sort(byBytes);
  }

  get roleNames(): readonly string[] {
    return [...this.roleByName.keys()].sort(byBytes);
  }

  user(name: string): User | undefined {
    return this.userByName.get(name);
  }

  role(name: string): Role | undefined {
    return this.roleByName.get(name);
  }

  /** The rights of a user. Undefined when there is no such user. */
  rightsOf(name: string): UserRights | undefined {
    const known = this.rights.get(name);
    if (known !== undefined) return known;
    const user = this.userByName.get(name);
    if (user === undefined) return undefined;
    const rights = new UserRights(user, (role) => this.roleByName.get(role));
    this.rights.set(name, rights);
    return rights;
  }

  /** True when the user still exists and, unless a certificate proves the name, has the same password. */
  isCurrent({ name, authRevision, hasCertificate }: Login): boolean {
    const user = this.userByName.get(name);
    return user !== undefined && (hasCertificate || user.since <= authRevision);
  }

  setEnabled(isEnabled: boolean): void {
    this.change('everybody', { isEnabled });
  }

  /** Adds a user, or replaces its data. */
  setUser(user: User): void {
    this.store(user);
    this.change(new Set([user.name]));
  }

  /** Stores another hash of the same password. The revision stays, so that the user's sessions continue. */
  rehash(name: string, password: string): void {
    const user = this.userByName.get(name);
    if (user !== undefined) this.store({ ...user, password });
  }

  deleteUser(name: string): void {
    this.userByName.delete(name);
    this.backend.delete('meta', userPrefix + rowName(name));
    this.change(new Set([name]));
  }

  /** Adds a role, or replaces its data. */
  setRole(role: Role): void {
    this.roleByName.set(role.name, role);
    this.backend.put('meta', rolePrefix + rowName(role.name), encodeAccount(role));
    this.change(this.usersOf(role.name));
  }

  /** Deletes a role, and takes it from its users. */
  deleteRole(name: string): void {
    const users = this.usersOf(name);
    this.roleByName.delete(name);
    this.backend.delete('meta', rolePrefix + rowName(name));
    for (const each of users) {
      const user = this.userByName.get(each)!;
      this.store({ ...user, roles: user.roles.filter((role) => role !== name) });
    }
    this.change(users);
  }

  /** The users whose rights have changed since the last call. Undefined when there was no change. */
  takeConcerned(): Concerned | undefined {
    const { concerned } = this;
    this.concerned = undefined;
    return concerned;
  }

  private store(user: User): void {
    this.userByName.set(user.name, user);
    this.backend.put('meta', userPrefix + rowName(user.name), encodeAccount(user));
  }

  private change(concerned: Concerned, state: Partial<StateRow> = {}): void {
    this.state = { ...this.state, ...state, revision: this.state.revision + 1 };
    this.backend.put('meta', stateKey, encodeAccount(this.state));
    if (concerned !== 'everybody') for (const name of concerned) this.rights.delete(name);
    this.concerned = concerned;
  }

  private usersOf(role: string): ReadonlySet<string> {
    const users = [...this.userByName.values()].filter(({ roles }) => roles.includes(role));
    return new Set(users.map(({ name }) => name));
  }
}

/** The name in UTF-8, with one character per byte, as in all keys of the backend. */
function rowName(name: string): ByteString {
  return Buffer.from(name, 'utf8').toString('latin1');
}
