import { plainPath, type RotatedPath, rotatedStates } from '@conclave/config-model';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { type ResourceCandidate } from '../admitting/candidate-check.js';
import { type DocumentView } from '../model/document-view.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { redactReason } from '../model/redaction.js';
import { type ChangeHandlers } from '../serving/change-handlers.js';
import { type ConfigRef, LiveConfigRef } from '../serving/config-ref.js';
import { isTouched } from '../serving/environment-layer.js';
import { holdsAny } from './credentials.js';
import { BuildTimeoutError, type Doubt, LiveResource, type OnSwitch } from './live-resource.js';
import { VerificationError } from './resource-builder.js';
import { type Resource, type ResourceOptions } from './resource.js';
import { snapshotOf } from '../../base/snapshot-of.js';

export interface ResourceDependencies {
  readonly clock: Clock;
  readonly random: () => number;
  readonly warn: OnConfigWarning;
  readonly secrets: KnownSecrets;
  readonly handlers: ChangeHandlers;
  /** Undefined for plain keys, which have no releases. */
  readonly namespaceOf: (ref: object) => string | undefined;
  readonly isRestartOnly: (name: string, path: string) => boolean;
  readonly changed: () => void;
  /** Never rejects. @param differs whether the resource would get other values from a view. */
  readonly failedToStart: (name: string, differs: (view: DocumentView) => boolean) => Promise<void>;
}

/** What the SDK's own pools need in addition to the public options. */
export interface ResourceWiring<T> {
  /** True when its owner closes it, possibly after the client. */
  readonly outlivesClient?: boolean;
  readonly onSwitch?: OnSwitch<T>;
}

interface Entry {
  readonly resource: LiveResource<object, unknown>;
  readonly namespace: string | undefined;
  readonly reasonOf: (error: unknown) => string;
  readonly outlivesClient: boolean;
}

/** The center waits a little longer. */
const preflightMs = 5_000;
/** The word must stand alone, because an error about a wrong value can name an option such as `statement_timeout`. */
const timeoutMessage = /timed ?out|timeout(error|exception)|(?<![\w"'`./-])e?timeout(?![\w"'`=-]|\.\w)/i;

/** The resources of one client. */
export class Resources {
  private readonly entries = new Set<Entry>();

  constructor(private readonly context: ResourceDependencies) {}

  async add<C extends object, T>(
    ref: ConfigRef<C>,
    options: ResourceOptions<C, T>,
    { outlivesClient = false, onSwitch }: ResourceWiring<T> = {},
  ): Promise<Resource<T>> {
    checkOptions(ref, options);
    const { handlers, namespaceOf } = this.context;
    const record = handlers.recordOf(ref, options.name, 'resource');
    const resource = new LiveResource(ref, options, {
      ...this.context,
      record,
      onSwitch,
      warn: (problem, error) => this.warn(options.name, problem, error),
      onClosed: () => void this.entries.delete(entry),
    });
    const entry: Entry = {
      resource: resource as unknown as Entry['resource'],
      namespace: namespaceOf(ref),
      reasonOf: (error) => record.reasonOf(error),
      outlivesClient,
    };
    this.entries.add(entry);
    this.warnOfRestartOnly(entry);
    await resource.start().catch(async (error: unknown) => {
      // The process may exit as soon as it gets the error.
      if (entry.namespace !== undefined)
        await this.context.failedToStart(entry.namespace, (view) => differsAtStart(entry, view));
      throw error;
    });
    return resource;
  }

  /** Whether objects with an earlier value of a path are open. Undefined when no resource is built from the path. */
  stateOf(namespace: string, path: string): RotatedPath['state'] | undefined {
    const users = this.of(namespace).filter((entry) => isTouched(pathsOf(entry), path));
    if (users.length === 0) return undefined;
    const states = this.of(namespace).flatMap((entry): RotatedPath['state'][] => {
      const { resource } = entry;
      const stale = resource.open.filter((each) =>
        isTouched(pathsOf(entry, resource.outdatedKeys(each)), path),
      );
      const isUnverified = isTouched(pathsOf(entry, [...resource.unverified.keys()]), path);
      return [...stale.map(({ state }) => state), isUnverified ? 'unverified' : 'closed'];
    });
    return rotatedStates.find((state) => states.includes(state));
  }

  /** What is known to be wrong since the last change of a path. */
  doubtOf(namespace: string, path: string): Doubt {
    const doubts = this.of(namespace).flatMap((entry) =>
      [...entry.resource.unverified].flatMap(([key, doubt]) =>
        isTouched(pathsOf(entry, [key]), path) ? doubt : [],
      ),
    );
    const listOf = (field: keyof Doubt): readonly string[] =>
      [...new Set(doubts.flatMap((doubt) => doubt[field]))].map((each) =>
        redactReason(each, this.context.secrets.all),
      );
    return { missing: listOf('missing'), errorCodes: listOf('errorCodes') };
  }

  /** True when a resource that is built from the path has passed a test. */
  isTested(namespace: string, path: string): boolean {
    return this.of(namespace).some((entry) => entry.resource.isTested && isTouched(pathsOf(entry), path));
  }

  /** Updates the report after a doubt has changed. */
  noteChange(): void {
    this.context.changed();
  }

  /** The states of the objects, in any namespace, that have one of these credentials and should no longer have it. */
  statesWith(credentials: readonly string[]): readonly RotatedPath['state'][] {
    if (credentials.length === 0) return [];
    return [...this.entries].flatMap(({ resource }) => {
      const { keys } = resource.options;
      const holds = (config: object): boolean =>
        holdsAny(keys?.map((key): unknown => config[key]) ?? config, credentials);
      if (holds(snapshotOf(resource.ref))) return [];
      return resource.open.filter(({ config }) => holds(config)).map(({ state }) => state);
    });
  }

  /** True when one resource is built from both paths. */
  areTogether(namespace: string, ...paths: readonly [string, string]): boolean {
    return this.of(namespace).some((entry) => paths.every((path) => isTouched(pathsOf(entry), path)));
  }

  /** The resources that have opted in to preflight, and that this view would rebuild. */
  candidates(namespace: string, view: DocumentView): readonly ResourceCandidate[] {
    return this.of(namespace).flatMap((entry): readonly ResourceCandidate[] => {
      const { resource } = entry;
      const { ref, options } = resource;
      const config =
        options.preflight === true && ref instanceof LiveConfigRef ? ref.valueWith(view) : undefined;
      if (config === undefined || !resource.differs(snapshotOf(ref), config)) return [];
      const attempt = (): ReturnType<ResourceCandidate['try']> => {
        // An error can quote a secret of the candidate.
        this.context.secrets.remember([view], 'candidate');
        this.context.secrets.rememberValue(options.name, config, 'candidate');
        return tryEntry(entry, config);
      };
      return [{ name: options.name, try: attempt }];
    });
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const owned = [...this.entries].filter(({ outlivesClient }) => !outlivesClient);
    await Promise.all(owned.map(({ resource }) => resource.close()));
  }

  private of(namespace: string): readonly Entry[] {
    return [...this.entries].filter((entry) => entry.namespace === namespace);
  }

  private warnOfRestartOnly(entry: Entry): void {
    const { namespace, resource } = entry;
    const paths = pathsOf(entry).filter((path) => namespace && this.context.isRestartOnly(namespace, path));
    if (paths.length === 0) return;
    this.context.warn({
      code: 'restart-needed',
      message: `the resource ${resource.options.name} does not follow ${paths.join(', ')}, which only a restart changes; add variables to liveVariables, and remove restartOnly from other keys`,
    });
  }

  private warn(name: string, problem: string, error: unknown): void {
    const { warn, secrets } = this.context;
    const cause = error === undefined ? '' : ` (${redactReason(describe(error), secrets.all)})`;
    warn({ code: 'resource-failed', message: `the resource ${name} ${problem}${cause}` });
  }
}

function differsAtStart({ resource }: Entry, view: DocumentView): boolean {
  const { ref } = resource;
  const config = ref instanceof LiveConfigRef ? ref.valueAtStart(view) : undefined;
  return config !== undefined && resource.differs(snapshotOf(ref), config);
}

async function tryEntry({ resource, reasonOf }: Entry, config: object): ReturnType<ResourceCandidate['try']> {
  try {
    await resource.try(config, preflightMs);
    return { state: 'passed' };
  } catch (error) {
    return isTimeout(error) || resource.isClosed
      ? { state: 'timeout' }
      : { state: 'rejected', reason: reasonOf(error) };
  }
}

/** Drivers share no code for it, and `pg` has none at all. */
function isTimeout(error: unknown): boolean {
  if (error instanceof VerificationError) return false;
  if (error instanceof BuildTimeoutError) return true;
  const { name, code } = (error ?? {}) as { readonly name?: unknown; readonly code?: unknown };
  const isKind = (kind: unknown): boolean => typeof kind === 'string' && /time(d_?)?out/i.test(kind);
  return isKind(name) || isKind(code) || timeoutMessage.test(String(error));
}

function describe(error: unknown): string {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  const text = String(error);
  return typeof code === 'string' && !text.includes(code) ? `${text}, ${code}` : text;
}

/** The paths of these properties, without escapes. Default: those that the resource is built from. */
function pathsOf({ resource: { ref, options } }: Entry, keys?: readonly PropertyKey[]): readonly string[] {
  const { properties } = ref instanceof LiveConfigRef ? ref.definition : {};
  const all = keys ?? options.keys ?? Object.keys(properties ?? ref.value);
  return all.map((key) => plainPath(properties?.[String(key)]?.path ?? String(key)));
}

function checkOptions<C extends object, T>(ref: ConfigRef<C>, options: ResourceOptions<C, T>): void {
  const { name, keys } = options;
  if (typeof name !== 'string' || name === '')
    throw new InvalidArgumentError("config.resource: pass a name, such as { name: 'database' }");
  for (const option of ['create', 'dispose', ...(options.verify === undefined ? [] : ['verify'])])
    if (typeof Reflect.get(options, option) !== 'function')
      throw new InvalidArgumentError(`the resource ${name}: ${option} must be a function`);
  if (keys === undefined) return;
  const { properties } = ref instanceof LiveConfigRef ? ref.definition : {};
  const known = properties && [...new Set([...Object.keys(properties), ...Object.keys(ref.value)])];
  const listed: unknown = keys;
  if (!Array.isArray(listed) || keys.length === 0 || keys.some((key) => known?.includes(key) === false))
    throw new InvalidArgumentError(
      `the resource ${name}: keys must list properties of its config class${known ? ` (${known.join(', ')})` : ''}`,
    );
}
