import { type ConfigValue, encodeSegment, formatRef, parseRef } from '@conclave/config-model';
import { hostname, networkInterfaces } from 'node:os';
import { type OnConfigWarning } from '../base/config-warning.js';
import { type Duration, durationMs } from '../base/duration.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type CacheFiles, nodeCacheFiles } from '../cache/cache-files.js';
import { type CacheStore } from '../cache/cache-store.js';
import { fileCache } from '../cache/file-cache.js';
import { type Preloaded } from './preloaded.js';
import { type ReaderTraits } from './release-choice.js';
import { SecretKeys } from './secret-keys.js';

/**
 * Identifies the configuration to read: an app in an environment, and the traits of this instance for gray
 * rules.
 */
export interface ConfigIdentity {
  readonly app: string;
  /** The environment; default `dev`. */
  readonly env?: string;
  /**
   * The id of this instance; default: host name and process id. Clients that share an id match the same gray
   * rules. The newest of them is listed under the id, and the others under the id with a suffix.
   */
  readonly instanceId?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * The address of this instance, for gray rules by address. Default: the first address of this host that is
   * not a loopback one, IPv4 first.
   */
  readonly address?: string;
}

/** What happens at the start when the store cannot be reached. */
export type StartMode = 'require-live' | 'allow-cached' | 'defaults';

export interface ConfigOptions extends ConfigIdentity {
  readonly start?: {
    /**
     * `allow-cached` (default): wait up to `timeout` for the store, then start with the cache; without a
     * cache the start fails. `require-live`: the start fails without the store. `defaults`: like
     * `allow-cached`, but without a cache the application's values and the defaults are used.
     */
    readonly mode?: StartMode;
    /** How long to wait for the store; default 5 s. */
    readonly timeout?: Duration;
  };
  /**
   * The cache for the last good configuration; default: {@link fileCache}. With false nothing survives a
   * restart.
   */
  readonly cache?: CacheStore | false;
  /**
   * A file of values that take precedence over everything:
   * `{ "version": 1, "entries": { "<namespace>": { "<path>": <value>, … } } }`. A null deletes the value. The
   * file is read at the start, then checked every 5 s.
   */
  readonly overrideFile?: string;
  /**
   * Reads the application's own configuration. It ranks below the store and above the defaults of the class.
   * Objects are merged member by member.
   */
  readonly moduleValues?: (path: string, namespace: string) => ConfigValue | undefined;
  /** The environment variables; default: those of this process. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /**
   * Reports to the store which releases this instance runs (`/conclave/instances/…`, bound to a lease).
   * Default true.
   */
  readonly report?: boolean;
  /**
   * Also reports the values from variables, the override file and `moduleValues`, so that the app's viewers see them
   * in the config center. Secrets are left out. Default: true if `CONCLAVE_REPORT_LOCAL_VALUES` is `on`.
   */
  readonly reportLocalValues?: boolean;
  /**
   * Identifies the application's code, such as a commit or an image tag. Default: a hash of the config classes
   * and the version in `package.json`.
   */
  readonly build?: string;
  /**
   * The app key that decrypts the config center's secrets, from `conclave config keys show`. Default: the
   * environment variable `CONCLAVE_SECRET_KEY`. Separate several keys with commas.
   */
  readonly appKey?: string;
  /**
   * Keys of 32 bytes by key id. They open values that the center has sealed for this app. A release with a
   * value that none of them opens is refused, and the last good one stays in force. Default none.
   */
  readonly secretKeys?: Readonly<Record<string, Uint8Array>>;
  /**
   * How long a release of several namespaces waits for namespaces that are late, before they are read
   * directly; default 500 ms.
   */
  readonly holdRelease?: Duration;
  /**
   * Paths that keep their startup value in all namespaces, together with everything below them. When a release
   * changes one, the instance reports that it needs a restart.
   */
  readonly restartOnly?: readonly string[];
  /**
   * Reports that this client restarts the application for a release, as `conclave run --restart` does. A rollout of
   * restart-only keys selects only such instances. The SDK itself never restarts a process.
   */
  readonly restartsApplication?: boolean;
  /** Reads the override file; default: from the disk of this machine. */
  readonly files?: Pick<CacheFiles, 'read'>;
}

/** The key of the options that only the SDK passes. */
export const internal = Symbol('internal config options');

export interface InternalConfigOptions extends ConfigOptions {
  readonly [internal]?: {
    readonly preloaded?: Preloaded;
    /** Reads current releases although a gray rule matches. */
    readonly ignoresGray?: boolean;
  };
}

/** The checked options, with their defaults. */
export interface ConfigSettings {
  readonly app: string;
  readonly env: string;
  /** The report sets `alias` when it finds another client with the same id. */
  readonly traits: ReaderTraits & { alias?: string };
  readonly mode: StartMode;
  readonly startMs: number;
  readonly holdMs: number;
  readonly cache: CacheStore | undefined;
  readonly overrideFile: string | undefined;
  readonly files: Pick<CacheFiles, 'read'>;
  readonly moduleValue: (path: string, namespace: string) => ConfigValue | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly report: boolean;
  readonly reportLocalValues: boolean;
  readonly build: string | undefined;
  readonly secretKeys: SecretKeys;
  readonly restartOnly: readonly string[];
  readonly restartsApplication: boolean;
  readonly preloaded: Preloaded | undefined;
  readonly warn: OnConfigWarning;
}

/** @throws InvalidArgumentError for options that cannot work. */
export function settingsOf(options: InternalConfigOptions, warn: OnConfigWarning): ConfigSettings {
  const cache = options.cache ?? fileCache({ onWarning: warn });
  const instanceId = options.instanceId ?? `${hostname()}-${process.pid}`;
  const env = options.env ?? 'dev';
  const build = options.build ?? '';
  const environment = options.environment ?? process.env;
  const address = options.address ?? hostAddress();
  const holdMs = durationMs(options.holdRelease ?? '500ms', 'config.holdRelease');
  if (holdMs === 0) throw new InvalidArgumentError('config.holdRelease: must be greater than 0');
  return {
    app: named(() => encodeSegment(options.app, 'config.app') && options.app),
    env: named(() => encodeSegment(env, 'config.env') && env),
    traits: {
      instanceId: named(() => encodeSegment(instanceId, 'config.instanceId') && instanceId),
      labels: options.labels ?? {},
      address,
      ...(options[internal]?.ignoresGray === true && { ignoresGray: true }),
    },
    mode: options.start?.mode ?? 'allow-cached',
    startMs: durationMs(options.start?.timeout ?? '5s', 'config.start.timeout'),
    holdMs,
    cache: cache === false ? undefined : cache,
    overrideFile: options.overrideFile,
    files: options.files ?? nodeCacheFiles,
    moduleValue: options.moduleValues ?? (() => undefined),
    environment,
    report: options.report ?? true,
    reportLocalValues:
      (options.reportLocalValues ?? environment['CONCLAVE_REPORT_LOCAL_VALUES'] === 'on') === true,
    // Deployments often pass an unset variable as an empty string.
    build: build === '' ? undefined : named(() => encodeSegment(build, 'config.build') && build),
    secretKeys: new SecretKeys(
      options.secretKeys ?? {},
      options.appKey ?? environment['CONCLAVE_SECRET_KEY'],
      options.app,
    ),
    restartOnly: checkedPaths(options.restartOnly ?? []),
    restartsApplication: options.restartsApplication ?? false,
    preloaded: options[internal]?.preloaded,
    warn,
  };
}

function checkedPaths(paths: readonly string[]): readonly string[] {
  const given: unknown = paths;
  if (Array.isArray(given) && given.every((path) => typeof path === 'string' && path !== '')) return paths;
  throw new InvalidArgumentError("config.restartOnly: must be a list of paths, such as ['jwt.secret', 'db']");
}

/**
 * Returns the full name `app/namespace` of a namespace. Without an app in the name, the namespace belongs to
 * the own app.
 *
 * @throws InvalidArgumentError when the name is malformed.
 */
export function namespaceName(settings: Pick<ConfigSettings, 'app'>, asked: string): string {
  return named(() =>
    formatRef(asked.includes('/') ? parseRef(asked) : { app: settings.app, namespace: asked }),
  );
}

/** Shortens a full name: the app is left out when it is the own one. */
export function shownName(settings: Pick<ConfigSettings, 'app'>, name: string): string {
  const own = `${encodeSegment(settings.app)}/`;
  return name.startsWith(own) ? parseRef(name).namespace : name;
}

/** Turns errors of the config model into errors of the SDK. */
function named<T>(make: () => T): T {
  try {
    return make();
  } catch (error) {
    throw new InvalidArgumentError(error instanceof Error ? error.message : String(error), { cause: error });
  }
}

function hostAddress(): string | undefined {
  const addresses = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .filter((address) => !address.internal);
  return (addresses.find((address) => address.family === 'IPv4') ?? addresses[0])?.address;
}
