import {
  escapeScopedName,
  type Scope,
  type ScopeFolder,
  type ScopeKind,
  scopeKinds,
  scopePrefix,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';

/** Selects the scope of a client, or of one lock, election, topic, service or schedule. */
export interface ScopeOptions {
  /**
   * Who shares a name. `app`: this app in this environment. `env`: all apps in this environment. `global`: all
   * clients with the same key prefix. The first two require an explicit `app` and `env` on the client.
   * A client with an `env` must have one for its locks, elections and schedules. Default: the client's scope; for a
   * client without a `keyPrefix`, from `CONCLAVE_URL`; or else `global`.
   */
  readonly scope?: ScopeKind;
}

export interface MigrationOptions extends ScopeOptions {
  /**
   * The scope that running instances still use, `global` if they have none. Locks, elections and schedules
   * then claim both scopes atomically. Remove it after the last old instance stops. Default: the client's, or
   * none.
   */
  readonly migrateFrom?: ScopeKind;
}

export interface ScopeSettings {
  readonly scope: ScopeKind | undefined;
  readonly migrateFrom: ScopeKind | undefined;
  readonly keyPrefix: string;
  readonly app: string | undefined;
  /** Undefined unless the application named an environment. */
  readonly env: string | undefined;
  /** The user that the client authenticates as, if known. */
  readonly username: string | undefined;
}

/** Where the keys of one name are stored. */
export interface Location {
  readonly folder: ScopeFolder;
  readonly name: string;
  /** Undefined for a raw name. */
  readonly scope: ScopeKind | undefined;
  readonly prefix: string;
  /** The prefix in the scope that the name migrates from. */
  readonly former: string | undefined;
}

const nouns: Readonly<Record<ScopeFolder, string>> = {
  locks: 'lock',
  rwlocks: 'read-write lock',
  elections: 'election',
  topics: 'topic',
  services: 'service',
  schedules: 'schedule',
};

/** Names a location in a message: `lock 'invoice/7'`. */
export function titleOf(
  { folder, name }: Pick<Location, 'folder' | 'name'>,
  further: readonly Location[] = [],
): string {
  return `${nouns[folder]} '${name}'${further.map((other) => ` + '${other.name}'`).join('')}`;
}

/** Maps the names that one client uses to key prefixes. */
export class Scopes {
  private readonly prefixes = new Map<ScopeKind, string>();

  /** @throws InvalidArgumentError for invalid options. */
  constructor(readonly settings: ScopeSettings) {
    const { scope, migrateFrom } = settings;
    if (scope !== undefined) this.prefixOf(scope, 'scope');
    if (migrateFrom === undefined) return;
    this.prefixOf(migrateFrom, 'migrateFrom');
    if (migrateFrom === (scope ?? 'global')) {
      throw new InvalidArgumentError(
        `migrateFrom: '${migrateFrom}' is already the scope of this client; set scope to the new scope, or remove migrateFrom`,
      );
    }
  }

  /**
   * A raw name ignores scopes and the key prefix, and is not escaped, as in etcd's own tools.
   *
   * @throws InvalidArgumentError for an empty name, a missing scope, or a scope that this client cannot use.
   */
  locate(
    folder: ScopeFolder,
    name: string,
    options: MigrationOptions & { readonly raw?: boolean },
  ): Location {
    if (name === '')
      throw new InvalidArgumentError(`${nouns[folder]}: the name is empty; it needs at least one character`);
    if (options.raw === true)
      return { folder, name, scope: undefined, prefix: `${name}/`, former: undefined };
    const scope = options.scope ?? this.settings.scope ?? this.defaultScope(titleOf({ folder, name }));
    const from = options.migrateFrom ?? this.settings.migrateFrom ?? scope;
    const path = `${folder}/${escapeScopedName(name)}/`;
    const former = from === scope ? undefined : this.prefixOf(from, 'migrateFrom') + path;
    return {
      folder,
      name,
      scope,
      prefix: this.prefixOf(scope, 'scope') + path,
      former,
    };
  }

  /**
   * Locates a topic or service. These cannot be in two scopes at once, and following the client's scope during a
   * migration would silently cut new instances off from old ones.
   *
   * @throws InvalidArgumentError as {@link locate}, and when a migrating client does not specify the scope.
   */
  locateInOneScope(folder: 'topics' | 'services', name: string, { scope }: ScopeOptions): Location {
    const { migrateFrom } = this.settings;
    if (scope !== undefined) return this.locate(folder, name, { scope, migrateFrom: scope });
    if (migrateFrom === undefined)
      return this.locate(folder, name, { scope: this.settings.scope ?? 'global' });
    throw new InvalidArgumentError(
      `${titleOf({ folder, name })} needs its own scope option, because migrateFrom does not move ${folder}: pass scope: '${migrateFrom}' to stay connected to running instances`,
    );
  }

  /**
   * The scope of a lock, election or schedule if neither its options nor the client's have one. A client with an
   * environment has no default: `global` would let staging block production, and `app` would not exclude running instances.
   *
   * @param subject what needs the scope, for the error message.
   * @throws InvalidArgumentError
   */
  defaultScope(subject: string): ScopeKind {
    const { env, keyPrefix } = this.settings;
    if (env === undefined) return 'global';
    const place =
      keyPrefix === ''
        ? "in the client's options or in CONCLAVE_URL"
        : "in the client's options, because the scope of CONCLAVE_URL does not apply next to a keyPrefix";
    throw new InvalidArgumentError(
      `${subject} needs a scope, because this client has env '${env}'. Set it ${place}. ` +
        "For a new application, set scope: 'app'. For one that is deployed, keep its keys with scope: 'global', " +
        "or move them with scope: 'app' and migrateFrom: 'global'",
    );
  }

  /** The prefix of this client's app scope, if the key is in it. */
  appPrefixOf(key: string): string | undefined {
    const prefix = this.prefixes.get('app');
    return prefix !== undefined && key.startsWith(prefix) ? prefix : undefined;
  }

  /** @throws InvalidArgumentError for a scope that this client cannot use. */
  private prefixOf(kind: ScopeKind, option: keyof MigrationOptions): string {
    const known = this.prefixes.get(kind);
    if (known !== undefined) return known;
    const scope = this.scopeOf(kind, option);
    try {
      const prefix = scopePrefix(scope);
      this.prefixes.set(kind, prefix);
      return prefix;
    } catch (cause) {
      throw new InvalidArgumentError(`config.${(cause as Error).message}`, { cause });
    }
  }

  private scopeOf(kind: ScopeKind, option: keyof MigrationOptions): Scope {
    checkScopeOptions({ [option]: kind });
    const { keyPrefix, app, env } = this.settings;
    if (kind === 'global') return { kind, keyPrefix };
    if (app !== undefined && env !== undefined) return { kind, env, app };
    throw new InvalidArgumentError(
      `${option}: '${kind}' requires an explicit app and env; pass config: { app, env } to createClient, or app and env to ConclaveModule`,
    );
  }
}

/** @throws InvalidArgumentError for a value that is no scope, which plain JavaScript can pass. */
export function checkScopeOptions(options: MigrationOptions): void {
  for (const option of ['scope', 'migrateFrom'] as const) {
    const kind = options[option];
    if (kind === undefined || scopeKinds.includes(kind)) continue;
    const shown = typeof kind === 'string' ? `'${kind}'` : String(kind);
    throw new InvalidArgumentError(`${option}: is ${shown}, and must be 'app', 'env' or 'global'`);
  }
}
