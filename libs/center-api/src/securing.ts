import { type UnknownNames } from './users.js';

/** A permission for one key of the store, or for all keys with that prefix. */
export interface KeyRight {
  readonly key: string;
  readonly isPrefix: boolean;
  readonly access: 'read' | 'write' | 'readwrite';
}

/** What a key is used for. `keys` are those of the application itself. */
export const keyUses = ['lock', 'election', 'topic', 'schedule', 'service', 'keys'] as const;
export type KeyUse = (typeof keyUses)[number];

/** A permission that an app needs for something that it currently uses. */
export interface UsedRight extends KeyRight {
  readonly use: KeyUse;
  /**
   * The name of the lock, election, topic, schedule or service; the key for `keys`. A name that ends with `*` is a
   * prefix.
   */
  readonly name: string;
}

/** The permissions that an app needs in one environment. */
export interface AppRights {
  /**
   * Every token of the app has these permissions: to read its configuration, its releases and the public namespaces
   * that it extends, to report its instances, and to use the names in its app scope.
   */
  readonly always: readonly KeyRight[];
  /** The permissions for what it was seen using, or has in the store. Each can be granted to a token. */
  readonly used: readonly UsedRight[];
}

/**
 * The credentials for the instances of one app in one environment. A token is a store user, with a role of the same
 * name.
 */
export interface AppToken {
  /** For example, `shop@prod/k3f9xq`. */
  readonly name: string;
  readonly app: string;
  readonly env: string;
  readonly rights: readonly KeyRight[];
  /** The number of clients that currently authenticate with it. */
  readonly clients: number;
  /** True if `clients` may be too low, because a member has not responded or the center is standalone. */
  readonly isUsageUnknown?: boolean;
  /** True for a token without permission for its app scope. Clients with `scope: 'app'` need a new token. */
  readonly needsUpgrade?: boolean;
}

export interface CreateAppToken extends UnknownNames {
  readonly app: string;
  readonly env: string;
  /** Permissions in addition to those that every token has. Only root can request any. */
  readonly rights: readonly KeyRight[];
  /** Other apps' namespaces that the token reads directly, as `app/namespace`. Each must be shared with the app. */
  readonly namespaces?: readonly string[];
}

/** How clients reach the store, for a connection URL. */
export interface StoreAddress {
  /** The advertised client URLs of the voting members. Empty if the member list is unavailable. */
  readonly endpoints: readonly string[];
  /** The CA certificates (PEM) to trust. Empty if none is needed, and absent if the center does not have them. */
  readonly ca?: readonly string[];
  /** True if the center's own address does not serve the store. */
  readonly isStandalone: boolean;
}

/** A new token. Its secret is shown once, and the store keeps only a hash. */
export interface NewAppToken extends AppToken {
  /** `<name>:<password>`, the value of the variable `CONCLAVE_TOKEN`. */
  readonly token: string;
  readonly store: StoreAddress;
}

/** A client of the store. */
export interface StoreClient {
  /** The client's address, without the port. */
  readonly address: string;
  /** The client's user agent, such as `grpc-go/1.26.0`. */
  readonly program: string;
  /** The app and the environment whose configuration it reads, if it reports them. */
  readonly app?: string;
  readonly env?: string;
  /** The members that it is connected to, or was last connected to. */
  readonly members: readonly string[];
  readonly isConnected: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly lastSeen: number;
  /** `right`: its credentials are valid, so it keeps working when authentication is enabled. */
  readonly login: 'none' | 'right' | 'wrong';
  /** The username, even if the credentials were invalid. */
  readonly user?: string;
  /** Its last authentication or permission error, while authentication is enabled. */
  readonly refusal?: string;
}

/** The authentication status of the store and its clients. */
export interface Securing {
  /** True while authentication is enabled. */
  readonly isEnabled: boolean;
  /** True if the user `root` exists and has the role `root`. Enabling authentication requires that. */
  readonly hasAdministrator: boolean;
  /** Clients without valid credentials come first, then the most recently seen. */
  readonly clients: readonly StoreClient[];
  /** The names of members that could not report their clients. */
  readonly silentMembers: readonly string[];
  /** True for a standalone center, which cannot see clients. `clients` is then empty, and tokens count none. */
  readonly areClientsUnknown?: boolean;
}

export interface CreateAdministrator {
  readonly password: string;
  /**
   * The secret of the one-time link, for a member that was started with `--require-auth`. It then also enables
   * authentication.
   */
  readonly link?: string;
}

export interface EnableAuthentication {
  /**
   * How many clients without valid credentials may lose access. If there are more, the request fails with a conflict.
   * Default: 0.
   */
  readonly mayShutOut?: number;
}
