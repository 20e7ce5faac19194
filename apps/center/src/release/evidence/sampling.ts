import { loadingCapability, type PassedChecks, probeCapability } from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { buildOf, identityOf } from '../../fleet/processes/identity.js';
import { type StoredRequests } from '../../fleet/verdict/stored-requests.js';
import { type Probed } from './signs-of-life.js';

/** Of the canaries, and of the other instances. So the writes for a change do not grow with the fleet. */
const sampledMax = 6;
/** Beyond that number, each further app and build still has one instance, up to this many. */
const buildsMax = 20;

/** An instance that counts its work. */
export interface Counted extends Probed {
  readonly checks?: PassedChecks | undefined;
  /** True when it was not up before the change. */
  readonly isNew?: boolean;
  /** True when its report has shown a failure before the change. */
  readonly wasFailing?: boolean;
}

/** The sampled instances of one app and build. In a direct release, all of them are canaries. */
export interface Sampled {
  readonly app: string;
  readonly canaries: readonly Counted[];
  readonly others: readonly Counted[];
}

/** A rollout or a direct release, at one moment. */
export interface Change {
  readonly env: string;
  readonly sample: readonly Sampled[];
  /** The processes that have the change, including those that are not in the sample now. */
  readonly processes: ReadonlySet<string>;
  readonly stored: StoredRequests | undefined;
  /** In milliseconds since the Unix epoch: when the first instance could get it, and when the newest ones could. */
  readonly beganAt: number;
  readonly stepBeganAt: number;
  readonly isBaked: boolean;
}

export function countedOf(report: Report): Counted {
  const { sharedId, capabilities = [] } = report.row;
  return {
    ...identityOf(report),
    sharedId: sharedId?.instanceId,
    takesProbes: capabilities.includes(probeCapability),
    isLoading: capabilities.includes(loadingCapability),
  };
}

/** Takes one instance of each build in turn. */
export function acrossBuilds<T extends Counted>(readers: readonly T[]): readonly T[] {
  const builds = [...Map.groupBy(readers, buildOf).values()];
  return Array.from({ length: sampledMax }, (_, turn) => builds.flatMap((each) => each[turn] ?? []))
    .flat()
    .slice(0, Math.max(sampledMax, Math.min(builds.length, buildsMax)));
}
