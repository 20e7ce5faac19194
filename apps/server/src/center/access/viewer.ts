import {
  allows,
  CenterError,
  type ConfigRole,
  fullGrant,
  type Grant,
  type Scope,
  type Session,
} from '@conclave/center-api';

/** The user of a request to the config center, with the roles of that user. */
export class Viewer {
  constructor(
    /** Undefined while the store has no authentication. */
    readonly user: string | undefined,
    readonly grants: readonly Grant[],
    /** True for users with the role root, who may also change users and their rights to keys. */
    readonly isAdministrator: boolean,
  ) {}

  /** Everybody, in a store without authentication. */
  static readonly anybody = new Viewer(undefined, [fullGrant], true);

  get session(): Session {
    return {
      needsLogin: this.user !== undefined,
      ...(this.user === undefined ? {} : { user: this.user }),
      grants: this.grants,
      isAdministrator: this.isAdministrator,
    };
  }

  may(role: ConfigRole, scope: Scope): boolean {
    return allows(this.grants, role, scope);
  }

  /** @throws CenterError `forbidden` */
  checkAdministrator(): void {
    if (this.isAdministrator) return;
    const message =
      `${this.user ?? 'the caller'} needs the role root for this; nothing was changed; ` +
      `an administrator can grant it: conclave user grant-role ${this.user ?? 'USER'} root`;
    throw new CenterError({ code: 'forbidden', message });
  }

  /** @throws CenterError `forbidden` */
  check(role: ConfigRole, scopes: readonly Scope[]): void {
    const missing = scopes.find((scope) => !this.may(role, scope));
    if (missing === undefined) return;
    const { env = '*', app = '*', namespace = '*' } = missing;
    const place = [env, app, namespace].join('/');
    const name = `config:${role}:${place}`;
    const message =
      `${this.user ?? 'the caller'} needs the role ${role} for ${place}; ` +
      (role === 'viewer' ? '' : 'nothing was changed; ') +
      `an administrator can grant it: conclave user grant-role ${this.user ?? 'USER'} '${name}' ` +
      `(if the role is new, first run: conclave role add '${name}')`;
    throw new CenterError({ code: 'forbidden', message });
  }
}
