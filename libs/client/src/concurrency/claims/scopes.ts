import {
  escapeScopedName,
  type Scope,
  type ScopeFolder,
  type ScopeKind,
  scopeKinds,
  scopePrefix,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Host } from '../../base/host.js';

/** Selects the scope of a client, or of one lock, election, topic, service or schedule. */
export interface ScopeOptions {
  /**
   * Who shares a name. `app`: this app in this environment. `env`: all apps in this environment. `global`: all
   * clients with the same key prefix. The first two require an explicit `app` and `env` on the client.
   * Default: the client's scope; for a client, from `CONCLAVE_URL`, or else `global`.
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
  /** True when neither the name nor the client chose a scope. */
  readonly isDefault: boolean;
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
  private isWarningDue: boolean;

  /** @throws InvalidArgumentError for invalid options. */
  constructor(
    readonly settings: ScopeSettings,
    private readonly host: Pick<Host, 'warn'>,
  ) {
    const { scope, migrateFrom, keyPrefix, env } = settings;
    this.isWarningDue = env !== undefined && keyPrefix === '';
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
   * @throws InvalidArgumentError for an empty name, or a scope that this client cannot use.
   */
  locate(
    folder: ScopeFolder,
    name: string,
    options: MigrationOptions & { readonly raw?: boolean },
  ): Location {
    if (name === '')
      throw new InvalidArgumentError(`${nouns[folder]}: the name is empty; it needs at least one character`);
    if (options.raw === true)
      return { folder, name, scope: undefined, isDefault: false, prefix: `${name}/`, former: undefined };
    const chosen = options.scope ?? this.settings.scope;
    const scope = chosen ?? 'global';
    const from = options.migrateFrom ?? this.settings.migrateFrom ?? scope;
    const path = `${folder}/${escapeScopedName(name)}/`;
    const former = from === scope ? undefined : this.prefixOf(from, 'migrateFrom') + path;
    return {
      folder,
      name,
      scope,
      isDefault: chosen === undefined,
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
    if (migrateFrom === undefined) return this.locate(folder, name, {});
    throw new InvalidArgumentError(
      `${titleOf({ folder, name })} needs its own scope option, because migrateFrom does not move ${folder}: pass scope: '${migrateFrom}' to stay connected to running instances`,
    );
  }

  /** Warns once when a client names an environment, but claims keys that all environments share. */
  warnIfShared(location: Location): void {
    if (!this.isWarningDue || !location.isDefault) return;
    this.isWarningDue = false;
    this.host.warn({
      code: 'scope-missing',
      message:
        `${titleOf(location)} is shared with all apps and environments of this store, although this client has env '${this.settings.env}'. ` +
        "Set the option scope: 'app' to separate them, with migrateFrom: 'global' for one deployment if instances are already running. " +
        "To keep sharing, set scope: 'global'",
    });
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
