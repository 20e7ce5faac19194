import { type RestartRules, type VariableOptions } from '@conclave/config-model';
import { type BehaviorSubject } from 'rxjs';

/** Receives the ID and the row of a preflight check or probe. Resolves to the verdict, or to undefined. Never rejects. */
export type CheckHandler = (check: string, value: string) => Promise<string | undefined>;

/** A client in the command of `conclave run`, as the client that reports the instance sees it. */
export interface ReportMember {
  /** The row that it would write as an instance of its own. Undefined until it has sent one, and while it is missing. */
  readonly row: string | undefined;
  /** The last row before it, or the member that it replaces, disconnected. */
  readonly earlierRow: string | undefined;
  /** True if its application does not report the end of its start, so that its row does not show that it is up. */
  readonly assumesUp?: boolean | undefined;
  readonly request: CheckHandler;
}

/** The most that a port has served: nothing but metric scrapes, health probes, or requests of clients. */
export type PortUse = 'idle' | 'probes' | 'clients';

/** The ports or socket paths on which the HTTP servers of a process listen. */
export type HttpPorts = Readonly<Record<string, PortUse>>;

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

/** What `conclave run` tells its command. That can have another version of the SDK, so later versions may only add to it. */
export interface SharedInstance {
  readonly app: string;
  readonly env: string;
  readonly instanceId: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Differs between wrappers that validate differently. */
  readonly build: string;
  /** The namespaces that the wrapper passes on, as `app/namespace`. */
  readonly namespaces: readonly string[];
  /** Set when the command gets them only as these variables. */
  readonly variables?: VariableOptions | undefined;
  readonly restartRules: RestartRules;
  /** The keys for which the wrapper restarts the command. Absent without `--restart`. */
  readonly restartsFor?: RestartRules | undefined;
  readonly socket: string;
  /** For processes that have not joined. On `socket`, they would be members that never start. */
  readonly counterSocket: string;
  /** The wrapper's `--cache-dir`. */
  readonly cacheDir?: string | undefined;
  /** How long the wrapper can take to decide on a release. */
  readonly decisionMs: number;
  /** A wrapper of 0.6.0 lacks it, and treats every member's row as the end of a start. */
  readonly readsAssumesUp?: true;
}

/** The `conclave run` through which a client reports. */
export interface JoinedWrapper extends SharedInstance {
  /** False for a client that may belong to a short script. */
  readonly joinsAtOnce: boolean;
  /** Undefined until the wrapper's first message. It completes if the wrapper cannot be reached. */
  readonly decisions$: BehaviorSubject<Decisions | undefined>;
}

/** The command of `conclave run`, as the wrapper's own client sees it. */
export interface WrappedCommand {
  /** Set when the documents that the client requests reach the command only as these variables. */
  readonly variables?: VariableOptions | undefined;
  /** The keys that the command gets only at a restart. */
  readonly restartRules?: RestartRules;
  /** Set when a validator applies releases. True when the command has run with the last one that it has accepted. */
  readonly hasRun?: () => boolean;
  /** The processes in the command that belong to this instance. */
  readonly members?: ReportMembers | undefined;
}
