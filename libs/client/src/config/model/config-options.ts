import {
  type ConfigValue,
  encodeSegment,
  formatRef,
  type InstanceTraits,
  parseRef,
} from '@conclave/config-model';
import { hostname, networkInterfaces } from 'node:os';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type ProcessIdentity } from '../../base/process-identity.js';
import { type RequestSource } from '../../base/request-source.js';
import { type JoinedWrapper, type WrappedCommand } from '../../base/shared-report.js';
import { type CacheFiles, nodeCacheFiles } from '../../cache/cache-files.js';
import { type CacheStore } from '../../cache/cache-store.js';
import { fileCache } from '../../cache/file-cache.js';
import { messageOf } from './error-message.js';
import { type Preloaded } from './preloaded.js';
import { SecretKeys } from './secret-keys.js';
import { type LiveSource } from './variable-source.js';

/**
 * Identifies the configuration to read: an app in an environment, and the attributes of this instance that gray release
 * rules match.
 */
export interface ConfigIdentity {
  /** The app name. `CONCLAVE_URL` can supply it. */
  readonly app: string;
  /** The environment, which a client with an app needs. Default: from `CONCLAVE_URL`; in the test helpers, `dev`. */
  readonly env?: string;
  /**
   * Identifies this instance. Clients of one process that share an ID and labels are one instance. Other clients
   * with that ID match the same gray rules, and all but the newest are listed with a suffix. Default: host and process ID.
   */
  readonly instanceId?: string;
  /** Labels for gray rules and rollouts. Default: none. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The address for gray rules. Default: the first non-loopback address, IPv4 first. */
  readonly address?: string;
}

/** What happens at startup if the store is unreachable. */
export type StartMode = 'require-live' | 'allow-cached' | 'defaults';

export interface ConfigOptions extends ConfigIdentity {
  readonly start?: {
    /**
     * If the store is unreachable at startup, `require-live` fails. `allow-cached` uses the cache and fails
     * without one. `defaults` uses the cache, or else local values and defaults. Default: `allow-cached`.
     */
    readonly mode?: StartMode;
    /** How long to wait for the store, not counting time in which the event loop is blocked; default 5 s. */
    readonly timeout?: Duration;
    /**
     * When the application counts as up. `auto` is after every module's bootstrap in NestJS, and at once elsewhere.
     * `manual` also waits for `client.markUp()`. Default: `auto`.
     */
    readonly up?: 'auto' | 'manual';
  };
  /** Keeps the last valid configuration across restarts. Default: `fileCache()`. */
  readonly cache?: CacheStore | false;
  /**
   * A file that overrides all other sources, checked every 5 s:
   * `{"version":1,"entries":{"<namespace>":{"<path>":<value>}}}`. A null deletes the value. Default: none.
   */
  readonly overrideFile?: string;
  /** Supplies values that rank below the store and above class defaults. Objects are merged. Default: none. */
  readonly moduleValues?: (path: string, namespace: string) => ConfigValue | undefined;
  /** The environment variables. Default: `process.env`. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** Reports which releases this instance runs, under `/conclave/instances/`. Default: true. */
  readonly report?: boolean;
  /**
   * Also reports the values from variables, the override file and `moduleValues`, so that the app's viewers see them
   * in the config center. Secrets are left out. Default: true if `CONCLAVE_REPORT_LOCAL_VALUES` is `on`.
   */
  readonly reportLocalValues?: boolean;
  /**
   * Counts the application's HTTP requests by route and result, so that they test a rollout. Default: true unless
   * `CONCLAVE_COUNT_REQUESTS` is `off`.
   */
  readonly countRequests?: boolean;
  /**
   * Identifies the application's code, such as a commit or an image tag. Default: a hash of the config classes
   * and the version in `package.json`.
   */
  readonly build?: string;
  /**
   * Decrypts secrets; see `conclave config keys show`. Separate several keys with commas. Default: from
   * `CONCLAVE_URL`, or else `CONCLAVE_SECRET_KEY`.
   */
  readonly appKey?: string;
  /** 32-byte decryption keys by key ID. A release that cannot be decrypted is rejected. Default: none. */
  readonly secretKeys?: Readonly<Record<string, Uint8Array>>;
  /**
   * How long a release of several namespaces waits for namespaces that are late, before they are read
   * directly; default 500 ms.
   */
  readonly holdRelease?: Duration;
  /**
   * Variables of the preload or `conclave run` that follow releases in refs, documents and NestJS's `ConfigService`.
   * `process.env` keeps their startup values. Default: none.
   */
  readonly liveVariables?: readonly string[];
  /**
   * Paths, with their children, that keep their startup value in all namespaces. A change is reported as
   * needing a restart. Default: none.
   */
  readonly restartOnly?: readonly string[];
  /**
   * Reports that this client restarts the application for a release, as `conclave run --restart` does.
   * Rollouts of restart-only keys select only such instances. The SDK itself restarts nothing. Default: false.
   */
  readonly restartsApplication?: boolean;
  /** Reads the override file. Default: the local disk. */
  readonly files?: Pick<CacheFiles, 'read'>;
}

/** The key of the options that only the SDK passes. */
export const internal = Symbol('internal config options');

export interface InternalConfigOptions extends ConfigOptions {
  readonly [internal]?: ProcessWiring & {
    readonly preloaded?: Preloaded;
    readonly wrapper?: JoinedWrapper;
    /** Reads current releases although a gray rule matches. */
    readonly ignoresGray?: boolean;
  };
}

/** What follows from the role of the process. */
export interface ProcessWiring {
  /** `loader` is the client of `configCenterLoader`, which closes before the module's own starts. */
  readonly role?: 'preload' | 'module' | 'loader';
  /** Set for the client of `conclave run`. */
  readonly command?: WrappedCommand;
  /** True when the options name no endpoints, so that `CONCLAVE_URL` and `.env.example` describe the variables. */
  readonly usesUrl?: boolean;
  readonly liveSource?: LiveSource;
  /** The value of a variable that takes precedence over a released path of an `app/namespace`. */
  readonly localValue?: (name: string, path: string) => string | undefined;
  /** Set when the client learns whether this process has started, so that its cache can keep the last run. */
  readonly process?: ProcessIdentity | undefined;
  /** Identifies the endpoints and the user. Only clients that agree in it can be one instance. */
  readonly connection?: string;
  /** Replaces the requests of this process, for an instance that is simulated. */
  readonly requests?: RequestSource;
  /** Replaces the ID of this process's script, for an instance that is simulated. */
  readonly script?: string | undefined;
}

export interface ReaderTraits extends InstanceTraits {
  readonly ignoresGray?: true;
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
  readonly countRequests: boolean;
  readonly build: string | undefined;
  readonly secretKeys: SecretKeys;
  readonly restartOnly: readonly string[];
  readonly restartsApplication: boolean;
  readonly preloaded: Preloaded | undefined;
  readonly wrapper: JoinedWrapper | undefined;
  readonly wiring: ProcessWiring;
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
    cache: cache === false ? undefined : withWrapperCache(cache, options[internal]?.wrapper?.cacheDir, warn),
    overrideFile: options.overrideFile,
    files: options.files ?? nodeCacheFiles,
    moduleValue: options.moduleValues ?? (() => undefined),
    environment,
    report: options.report ?? options[internal]?.preloaded?.isTool !== true,
    reportLocalValues:
      (options.reportLocalValues ?? environment['CONCLAVE_REPORT_LOCAL_VALUES'] === 'on') === true,
    countRequests: options.countRequests ?? environment['CONCLAVE_COUNT_REQUESTS'] !== 'off',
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
    wrapper: options[internal]?.wrapper,
    wiring: options[internal] ?? {},
    warn,
  };
}

/** @throws InvalidArgumentError */
export function isUpManual(start: ConfigOptions['start']): boolean {
  const { up = 'auto' } = start ?? {};
  if (!['auto', 'manual'].includes(up))
    throw new InvalidArgumentError("start.up: must be 'auto' or 'manual'");
  return up === 'manual';
}

/** With `--cache-dir`, only the wrapper's cache may have survived, and a start on a rejected release needs one. */
function withWrapperCache(own: CacheStore, directory: string | undefined, warn: OnConfigWarning): CacheStore {
  if (directory === undefined) return own;
  const wrapper = fileCache({ directory, onWarning: warn });
  return {
    load: async (id) => (await own.load(id)) ?? wrapper.load(id),
    save: (id, state) => own.save(id, state),
    pinned: async (id) => own.pinned?.(id),
    ...(own.location && { location: own.location.bind(own) }),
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
    throw new InvalidArgumentError(messageOf(error), { cause: error });
  }
}

function hostAddress(): string | undefined {
  const addresses = Object.values(networkInterfaces())
    .flatMap((list) => list ?? [])
    .filter((address) => !address.internal);
  return (addresses.find((address) => address.family === 'IPv4') ?? addresses[0])?.address;
}
