import { type VariableOptions } from '@conclave/config-model';
import { type ClientWarning } from '../../base/host.js';
import { type StartupDocument } from '../../base/shared-report.js';
import { unsupportedVersionError } from '../../base/unsupported-version.js';
import { type UnsavedState } from '../../cache/save-at-exit.js';
import { type Lease } from '../../lease/lease.js';
import { type Standby } from '../../lease/live-lease.js';
import { type DocumentView } from './document-view.js';
import { type ConfigValidator } from './config-validator.js';

/** A client that reads the preloaded namespaces. */
export interface PreloadReader {
  /** Resolves when the accepted configuration is in the cache. */
  saveCache(): Promise<void>;
  /** The cache states that record a successful exit. */
  finish(): readonly UnsavedState[];
}

/** The time in which loading the application may block the main thread, so that another one keeps its reports alive. */
export interface Loading {
  readonly isActive: boolean;
  /** Only for the lease of a report: a blocked process must lose its locks. Undefined after the end. */
  standbyFor(lease: Lease): Standby | undefined;
  /** Returns a function that removes the listener. */
  onEnd(listener: () => void): () => void;
  end(): void;
}

/**
 * What the preload has put into the environment of this process. The application may use another copy of the SDK,
 * such as the CommonJS one, so this has no classes, and later versions may only add to it.
 */
export interface Preloaded {
  /** Only the clients of this SDK version share the preload's instance. The preload of 0.6.0 lacks it. */
  readonly version?: string;
  readonly app: string;
  readonly env: string;
  readonly endpoints: readonly string[];
  /** As `app/namespace`. */
  readonly namespaces: readonly string[];
  /** The variables that a release may set. */
  readonly permitted: VariableOptions;
  /** Differs between preloads that validate differently. */
  readonly signature: string;
  readonly validate: ConfigValidator;
  /** Without a schema, `validate` checks only that the values can be variables. */
  readonly hasSchema: boolean;
  /** Identifies the schema across builds. Undefined without one. */
  readonly schemaId: string | undefined;
  /** True when the application's clients do not report by default. */
  readonly isTool: boolean;
  /** How long the preload's first report waits. */
  readonly quietMs: number;
  /** Undefined in a tool. */
  readonly loading: Loading | undefined;
  /** The app key in the preload's URL. The preload of 0.6.0 lacks this method. */
  appKey?(): string | undefined;
  /** The document that the variables came from; undefined while the preload waits for it. */
  startupView(name: string): DocumentView | undefined;
  /** The releases behind that document, its own first. */
  startupDocuments(name: string): readonly StartupDocument[];
  /** True when the path gives a variable that the preload may set. */
  covers(name: string, path: string): boolean;
  /** True when a release may set this variable. */
  permits(variable: string): boolean;
  variableOf(path: string): string;
  /** True when the variable was set before the preload, or has been replaced since. */
  isOverridden(variable: string): boolean;
  /** What the schema has made of this value of a variable, if it has validated it. */
  converted(variable: string, text: string): unknown;
  /**
   * What the schema gives the preloaded variables that a validated release has lacked. Later validations update the
   * map. Undefined if the schema returns no values.
   */
  defaults(): ReadonlyMap<string, unknown> | undefined;
  /** The paths whose variables have a value from another source. */
  overriddenPaths(name: string, view: DocumentView): readonly string[];
  /** Receives the document that the application rejects, or undefined when it accepts the newest one. */
  noteRejection(name: string, view: DocumentView | undefined): void;
  /** The client whose values the next start may use: the preload's, or the application's first. It may have closed. */
  reader?: PreloadReader;
  /** Set when the preload has warned that authentication is disabled. */
  hasWarnedOfAuth?: boolean;
  /** Called when an instance of the application has closed. If it was the last, the preload reports again. */
  onInstanceClosed(): void;
  /** Closes the preload's own client. */
  closeClient(): void;
}

const slot = Symbol.for('@conclave/client/preloaded');
const holder = globalThis as { [slot]?: Preloaded | undefined };

export function setPreloaded(preloaded: Preloaded | undefined): void {
  holder[slot] = preloaded;
}

/** @throws InvalidArgumentError if the preload is of an unsupported version. */
export function currentPreloaded(): Preloaded | undefined {
  const preloaded = holder[slot];
  if (preloaded !== undefined && !Reflect.has(preloaded, 'startupDocuments'))
    throw unsupportedVersionError('the preload of this process');
  return preloaded;
}

/** True for a warning that the preload has already printed. An application's own handler still gets it. */
export function isPrintedByPreload({ code }: ClientWarning): boolean {
  return code === 'auth-not-enabled' && holder[slot]?.hasWarnedOfAuth === true;
}
