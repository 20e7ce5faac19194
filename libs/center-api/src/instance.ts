import {
  type FailedElection,
  type InstanceHealth,
  type InstanceOutcome,
  isFailing,
  type ReleaseSource,
} from '@conclave/config-model';
import { judgeInstance } from './judgement.js';
import { type Int64 } from './namespace.js';
import { type Rotation } from './rotation.js';

/** A release of a namespace, by its number. */
export interface NumberedRelease {
  readonly app: string;
  readonly namespace: string;
  readonly release: Int64;
}

/** A namespace that an instance uses only because a requested namespace extends it. */
export interface ExtendedNamespace {
  readonly app: string;
  readonly namespace: string;
  /** As in {@link InstanceNamespace}. */
  readonly state: 'applied' | 'pending' | 'rejected' | 'unknown';
  /** The release that the instance reported; absent in the state `unknown`. */
  readonly release?: Int64;
  /** These three are as in {@link InstanceNamespace}. */
  readonly gray?: string;
  readonly keptRelease?: Int64;
  readonly keepsDraft?: true;
  /** The inherited paths among those that have changed since they were read during startup. */
  readonly changedSinceStartup?: readonly string[];
  /** The inherited paths among those that await a restart. */
  readonly awaitsRestart?: readonly string[];
  /** As in {@link InstanceNamespace}. */
  readonly outcome?: InstanceOutcome;
  /** The trial whose draft the instance runs, or should run. */
  readonly trial?: string;
}

/** The state of one namespace on an instance. */
export interface InstanceNamespace {
  readonly app: string;
  readonly namespace: string;
  /**
   * `applied`: the instance runs its expected release. `pending`: it has not reported that yet. `rejected`: it rejected
   * the release, and runs the previous one. `missing`: it requested a namespace without a release. `unknown`: the instance is
   * unsupported.
   */
  readonly state: 'applied' | 'pending' | 'rejected' | 'missing' | 'unknown';
  /** The release that the instance reported. To show it, use {@link reportedVersion} or {@link runningVersion}. */
  readonly release: Int64;
  /** The release that the instance still runs after a rejection; absent when it runs none. */
  readonly keptRelease?: Int64;
  /** Set when `keptRelease` is the draft of a trial or rollout. */
  readonly keepsDraft?: true;
  /** The rule of a trial or rollout. `release` is then the number that its draft would get. */
  readonly gray?: string;
  /** The reason of a rejection. In the state `applied`, it names the inherited values that are missing. */
  readonly error?: string;
  /** The releases that caused a rejection, unless it is only the release of this namespace. */
  readonly causes?: readonly NumberedRelease[];
  /** The source of the configuration; absent while the instance has none, and when it is unsupported. */
  readonly source?: ReleaseSource;
  readonly extends?: readonly ExtendedNamespace[];
  /**
   * Paths whose values come from environment variables or an override file, which take precedence over the
   * center.
   */
  readonly overridden?: readonly string[];
  /** Live variables that have changed since code read them during startup; at most 50. */
  readonly changedSinceStartup?: readonly string[];
  /** Changed paths that keep their startup value until the instance restarts; at most 50. */
  readonly awaitsRestart?: readonly string[];
  /** Whether the application works with its expected release. Except in the state `applied`, only a restart has one. */
  readonly outcome?: InstanceOutcome;
  /** The trial whose draft the instance runs, or should run. */
  readonly trial?: string;
}

/**
 * The state of the release of one namespace on an instance. `running` is the namespace that the instance
 * requested: this one, or one that extends it. An instance that refuses a release keeps its last good
 * configuration, so only the releases that caused the refusal count as rejected.
 */
export function stateOfRelease(
  running: InstanceNamespace,
  { app, namespace }: Pick<NumberedRelease, 'app' | 'namespace'>,
): InstanceNamespace['state'] {
  const isIt = (other: Pick<NumberedRelease, 'app' | 'namespace'>): boolean =>
    other.app === app && other.namespace === namespace;
  if (!isIt(running)) return running.extends?.find(isIt)?.state ?? 'pending';
  const isCause = running.causes === undefined || running.causes.some(isIt);
  return running.state === 'rejected' && !isCause ? 'applied' : running.state;
}

/** The outcome that belongs to {@link stateOfRelease}. */
export function outcomeOfRelease(
  running: InstanceNamespace,
  { app, namespace }: Pick<NumberedRelease, 'app' | 'namespace'>,
): InstanceOutcome | undefined {
  return [running, ...(running.extends ?? [])].find(
    (each) => each.app === app && each.namespace === namespace,
  )?.outcome;
}

/** A release number, or `draft` for the content of a trial or rollout, which is no release. */
export type InstanceVersion = Int64 | 'draft';

/** What an instance has last received of a namespace, whether it has applied or rejected it. */
export function reportedVersion({
  release,
  gray,
}: Pick<ExtendedNamespace, 'release' | 'gray'>): InstanceVersion | undefined {
  return gray === undefined ? release : 'draft';
}

/** What an instance runs of a requested namespace, or of one of its bases. Undefined if it runs nothing, or has not reported it. */
export function runningVersion(
  running: InstanceNamespace,
  document: ExtendedNamespace | InstanceNamespace = running,
): InstanceVersion | undefined {
  if (running.state !== 'rejected' && running.keptRelease === undefined) return reportedVersion(document);
  return document.keepsDraft === true ? 'draft' : document.keptRelease;
}

/** The most urgent thing to know about an instance. Later versions may add states. */
export type InstanceState =
  | 'missing'
  | 'unsupported'
  | 'rejected'
  | 'unhealthy'
  | 'from-cache'
  | 'pending'
  | 'restart-needed'
  | 'up-to-date';

type StateInputs = Pick<Instance, 'namespaces' | 'health' | 'missingSince' | 'isUnsupported'>;

/** An instance is up to date only if nothing else applies. One failed health check counts as unhealthy. */
export function instanceState(instance: StateInputs): InstanceState {
  return instanceProblems(instance)[0] ?? 'up-to-date';
}

/** Every state that applies, the most urgent first. Nothing else is known about a missing instance. */
export function instanceProblems({
  namespaces,
  health,
  missingSince,
  isUnsupported,
}: StateInputs): readonly InstanceState[] {
  if (missingSince !== undefined) return ['missing'];
  const releases = namespaces.flatMap((running) => [running, ...(running.extends ?? [])]);
  const found: readonly (InstanceState | false)[] = [
    isUnsupported === true && 'unsupported',
    releases.some(({ state }) => state === 'rejected') && 'rejected',
    isFailing(health) && 'unhealthy',
    namespaces.some(({ source }) => source === 'cache') && 'from-cache',
    // A namespace without a release has nothing to wait for.
    releases.some((each) => each.state !== 'missing' && judgeInstance(each).state === 'pending') && 'pending',
    namespaces.some(({ awaitsRestart }) => awaitsRestart !== undefined) && 'restart-needed',
  ];
  return found.filter((state) => state !== false);
}

/** A running process of an app. */
export interface Instance {
  readonly env: string;
  readonly app: string;
  readonly instance: string;
  readonly sdk: string;
  /**
   * Set when its `@conclave/client` is older than 0.6.0, and must be upgraded. It still gets releases, but the config center
   * does not know whether they work there.
   */
  readonly isUnsupported?: true | undefined;
  readonly address?: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The start time in milliseconds since the Unix epoch. An unsupported instance may not report it. */
  readonly startedAt?: number;
  /** The optional protocols that the SDK implements, such as `preflight`. */
  readonly capabilities?: readonly string[];
  /** Identifies the application's code. */
  readonly build?: string;
  /** Absent without a health check, unless a change handler or a resource has failed, or the start is late. */
  readonly health?: InstanceHealth | undefined;
  /** Absent while the application is up. */
  readonly phase?: 'starting' | 'stopping';
  /** The elections in which its `@OnElected` has failed. */
  readonly failedElections?: readonly FailedElection[];
  /** When its report disappeared without a clean shutdown. The other fields are from its last report. */
  readonly missingSince?: number;
  /** For the namespaces that you can view. */
  readonly state: InstanceState;
  readonly namespaces: readonly InstanceNamespace[];
}

/**
 * An instance that has reported its crash, or that disappeared without a clean shutdown before it applied the current
 * release.
 */
export interface MissingReader {
  /** Absent when it is the app of the namespace. */
  readonly app?: string;
  /** Absent when you cannot view its app. */
  readonly instance?: string;
  /** The time since its report disappeared. */
  readonly ageMs: number;
  /** True when its last report names the release. */
  readonly hasReportedRelease: boolean;
  /**
   * Set when it reported its crash, as `conclave run` does. Otherwise a report expires 10 to 15 s after its process
   * exits.
   */
  readonly crashed?: true;
}

/**
 * The progress of a release: the states of all instances that use the namespace, directly or because another
 * namespace extends it.
 */
export interface Progress {
  readonly app: string;
  readonly namespace: string;
  readonly release: Int64;
  /** The instances that run the release, and whose outcome is neither in progress nor failed. */
  readonly applied: number;
  /** Includes those whose outcome is in progress. */
  readonly pending: number;
  /** Includes those that have failed with the release. */
  readonly rejected: number;
  /** The rejected instances whose handler, resource, job, restart or health checks have failed. Each of these fields is absent for 0. */
  readonly failed?: number;
  /** The processes that have died while they started with the release. Absent once a start with it has succeeded. */
  readonly failedStarts?: number;
  /** Set when work has failed with the release, or instances have died in its first minute but after its verdict. */
  readonly hasObservedFailure?: true;
  /** The pending instances that are starting or restarting their application. */
  readonly restarting?: number;
  /** The pending instances that a rollout has selected. They wait for its change, not for this release. */
  readonly pendingCanaries?: number;
  /** The instances that a trial or rollout has selected. They are in the numbers above, but for its draft, not for this release. */
  readonly selected?: Pick<Progress, 'applied' | 'pending' | 'rejected' | 'failed'>;
  /** The applied instances on which nothing has tested the release, and the causes of {@link InstanceOutcome}. */
  readonly notExercised?: { readonly instances: number; readonly causes: readonly string[] };
  /** The applied instances whose report has no outcome that this config center can read. */
  readonly unconfirmed?: number;
  /** The unsupported instances. They are not in the other numbers. */
  readonly unknown?: number;
  /** The applied instances that keep the startup value of changed paths, and at most 50 of those paths. */
  readonly restartNeeded?: { readonly instances: number; readonly paths: readonly string[] };
  /** The applied instances whose code has read another value of live variables during startup, and at most 50 of those paths. */
  readonly changedSinceStartup?: { readonly instances: number; readonly paths: readonly string[] };
  /** The applied instances that override values locally, and at most 50 of those paths. */
  readonly overridden?: { readonly instances: number; readonly paths: readonly string[] };
  /** The paths that resources have followed, newest first; at most 20. */
  readonly rotations?: readonly Rotation[];
  /** The newest hundred. They are not in the numbers above, and only the progress of a single namespace has them. */
  readonly missing?: readonly MissingReader[];
  /** The instances that do not run the release yet, at most a hundred. */
  readonly laggards: readonly {
    /** The app of the instance; absent when it is the app of the namespace. */
    readonly app?: string;
    readonly instance: string;
    readonly state: 'pending' | 'rejected';
    readonly error?: string;
    readonly outcome?: InstanceOutcome;
  }[];
}
