import { type RestartRules, type VariableOptions } from '@conclave/config-model';

/** Receives the ID and the row of a preflight check or probe. Resolves to the verdict, or to undefined. Never rejects. */
export type CheckHandler = (check: string, value: string) => Promise<string | undefined>;

/** A client in the command of `conclave run`, as the client that reports the instance sees it. */
export interface ReportMember {
  /** The row that it would write as an instance of its own. Undefined until it has sent one, and while it is missing. */
  readonly row: string | undefined;
  /** The last row before it, or the member that it replaces, disconnected. */
  readonly earlierRow: string | undefined;
  readonly request: CheckHandler;
}

export interface ReportMembers {
  /** Includes those that are missing and expected back. */
  readonly all: readonly ReportMember[];
  /** The preloads in the command, which respond only to checks for request counts. */
  readonly counters?: readonly Pick<ReportMember, 'request'>[];
  /** Also true for a preload that has served nothing yet. */
  readonly hasCounters?: boolean;
  onChange(listener: () => void): void;
}

/** A released document that a process has received as variables. Other versions of the SDK read it too. */
export interface StartupDocument {
  /** As `app/namespace`. */
  readonly name: string;
  /** The release with its content, encoded as the row of a current release. */
  readonly row: string;
  readonly gray?: string | undefined;
  readonly isTrial: boolean;
  readonly modRevision: string;
}

/** What `conclave run` has decided, as lists with the identity of each namespace's view. */
export interface Decisions {
  /** The configuration that it has accepted, which can come from its cache. */
  readonly current?: readonly string[];
  /** The last candidate that has passed its checks. The command may not have it yet. */
  readonly passed?: readonly string[];
  /** The last candidate, if it has failed them. */
  readonly rejected?: readonly string[];
  /** By namespace: its document and its bases when the command was last started. */
  readonly startup?: Readonly<Record<string, readonly StartupDocument[]>>;
  /** Makes an SDK of 0.6.0 fail a start whose config classes reject the variables, as later ones always do. */
  readonly canReturn?: boolean;
  /**
   * After a failed restart: the paths and values with which the command starts again, by namespace. They are the
   * startup values of an SDK that cannot read `startup`.
   */
  readonly fallback?: Readonly<Record<string, readonly (readonly [string, unknown])[]>> | undefined;
}

/** A member's connection to the client that reports the instance. */
export interface ReportLink {
  /** Differs between wrappers that validate differently. */
  readonly build: string;
  /** The namespaces that the wrapper passes on, as `app/namespace`. */
  readonly namespaces: readonly string[];
  /** Set when the command gets them only as these variables. */
  readonly variables?: VariableOptions | undefined;
  readonly restartRules: RestartRules;
  /** The wrapper's `--cache-dir`. */
  readonly cacheDir: string | undefined;
  /** How long the wrapper can take to decide on a release. */
  readonly decisionMs: number;
  decisions(): Decisions;
  onDecision(listener: () => void): void;
  /** Resolves after `start`, when the application has all its classes and health checks. */
  readonly started: Promise<void>;
  start(): void;
  send(row: string): void;
  /** Names the releases that the application rejects, so that the next start does not get them as variables. */
  reject(identities: readonly string[]): void;
  serve(handler: CheckHandler): void;
  close(): void;
}
