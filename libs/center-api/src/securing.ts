/** Access to one key of the store, or to all keys that begin with it. */
export interface KeyRight {
  readonly key: string;
  readonly isPrefix: boolean;
  readonly access: 'read' | 'write' | 'readwrite';
}

/** What a key is used for. `keys` are those of the application itself. */
export const keyUses = ['lock', 'election', 'topic', 'schedule', 'service', 'keys'] as const;
export type KeyUse = (typeof keyUses)[number];

/** A right that an app needs for something that it uses today. */
export interface UsedRight extends KeyRight {
  readonly use: KeyUse;
  /** The name of the lock, election, topic, schedule or service; the key for `keys`. A family ends with `*`. */
  readonly name: string;
}

/** What an app needs in one environment. */
export interface AppRights {
  /**
   * Every token of the app has these rights: to read its configuration, its releases and the public namespaces that
   * it extends, to report its instances, and to use the names in its app scope.
   */
  readonly always: readonly KeyRight[];
  /** What it was seen using, or has in the store. Each can be given to a token. */
  readonly used: readonly UsedRight[];
}

/** A login for the instances of one app in one environment. It is a user of the store, with a role of the same name. */
export interface AppToken {
  /** `shop@prod/k3f9xq` */
  readonly name: string;
  readonly app: string;
  readonly env: string;
  readonly rights: readonly KeyRight[];
  /** How many clients log in with it now. */
  readonly clients: number;
  /** True for a token without permission for its app scope. Clients with `scope: 'app'` need an upgrade first. */
  readonly needsUpgrade?: boolean;
}

export interface TokenUpgrade {
  readonly name: string;
  /** The added permissions. Empty when the token needed no upgrade. */
  readonly granted: readonly KeyRight[];
}

export interface CreateAppToken {
  readonly app: string;
  readonly env: string;
  /** In addition to those that every token has. Only root can request any. */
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
  /** Absent in the response of an earlier release. */
  readonly store?: StoreAddress;
}

/** A program that uses the store. */
export interface StoreClient {
  /** Without the port. */
  readonly address: string;
  /** The program as it names itself, such as `grpc-go/1.26.0`. */
  readonly program: string;
  /** The app and the environment whose configuration it reads, when it says so. */
  readonly app?: string;
  readonly env?: string;
  /** The members that it is connected to, or was last. */
  readonly members: readonly string[];
  readonly isConnected: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly lastSeen: number;
  /** `right`: it has proved who it is, so it goes on working when authentication is enabled. */
  readonly login: 'none' | 'right' | 'wrong';
  /** The user, also when the login was wrong. */
  readonly user?: string;
  /** The last error for want of a login or of a right, while authentication is on. */
  readonly refusal?: string;
}

/** How far the store is secured. */
export interface Securing {
  /** True while the store has authentication. */
  readonly isEnabled: boolean;
  /** True when there is a user root with the role root, without whom authentication cannot be enabled. */
  readonly hasAdministrator: boolean;
  /** Clients without a right login come first, then those that were seen last. */
  readonly clients: readonly StoreClient[];
  /** The names of members that could not tell their clients. */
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
  /** The number of clients without a right login that may be shut out. Default 0. More than these are a conflict. */
  readonly mayShutOut?: number;
}
