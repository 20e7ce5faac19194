import { ConfigModelError } from '../error.js';
import { type ConfigTree, type ConfigValue, isTree } from '../value.js';
import { type Coordination, coordinationField, coordinationOf } from './coordination.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The source of an instance's configuration. */
export type ReleaseSource = 'live' | 'cache' | 'pinned';

/** The release of a namespace that another one extends. */
export interface ExtendedRelease {
  readonly release: bigint;
  readonly sha256: string;
  /** The gray rule that selected the release. */
  readonly gray?: string;
}

/** The report of an instance about one namespace. */
export interface AppliedRelease {
  readonly state: 'applied' | 'rejected' | 'missing';
  /** The release that was applied or rejected; 0n when there is none. */
  readonly release: bigint;
  readonly sha256: string;
  /** The gray rule that selected the release. */
  readonly gray?: string;
  /** The reason of a rejection. */
  readonly error?: string;
  readonly source?: ReleaseSource;
  /** The releases of the extended namespaces, by `app/namespace`. */
  readonly extends?: ReadonlyMap<string, ExtendedRelease>;
  /**
   * The namespaces whose releases caused a rejection, as `app/namespace`. Absent when it is only this one.
   */
  readonly causes?: readonly string[];
  /** Paths whose values come from another source, which takes precedence over the center. */
  readonly overridden?: readonly string[];
}

/** The value of an instance's key, bound to its lease. */
export interface InstanceRow {
  readonly sdk: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly address: string | undefined;
  /** Keyed by `app/namespace`. */
  readonly namespaces: ReadonlyMap<string, AppliedRelease>;
  /**
   * The start time in milliseconds since the Unix epoch. Absent for older SDKs, which also report no sources,
   * extended releases and overridden paths.
   */
  readonly startedAt?: number;
  /** Scope, lock leases and declared names. Absent for older SDKs, and for instances that use none. */
  readonly coordination?: Coordination | undefined;
}

export function encodeInstance(row: InstanceRow): string {
  const { sdk, labels, address, startedAt } = row;
  const namespaces = [...row.namespaces].map(([name, applied]) => [
    name,
    { ...applied, release: applied.release.toString(), extends: extendsField(applied.extends) },
  ]);
  return JSON.stringify({
    version: rowVersion,
    sdk,
    labels,
    ...(address === undefined ? {} : { address }),
    namespaces: Object.fromEntries(namespaces) as object,
    startedAt,
    coordination: coordinationField(row.coordination),
  });
}

function extendsField(below: AppliedRelease['extends']): object | undefined {
  if (below === undefined || below.size === 0) return undefined;
  return Object.fromEntries(
    [...below].map(([name, { release, ...rest }]) => [name, { release: release.toString(), ...rest }]),
  );
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeInstance(text: string): InstanceRow {
  const row = RowReader.open(text, 'the instance report');
  const labels = Object.entries(row.object('labels')).map(([name, value]) => [name, String(value)]);
  const namespaces = new Map<string, AppliedRelease>();
  for (const [name, applied] of Object.entries(row.object('namespaces'))) {
    if (!isTree(applied)) throw row.wrong(`namespaces.${name}`, 'an object');
    const { state, error } = applied;
    if (state !== 'applied' && state !== 'rejected' && state !== 'missing')
      throw row.wrong(`namespaces.${name}.state`, 'applied, rejected or missing');
    namespaces.set(name, {
      state,
      ...releaseOf(name, applied),
      ...(typeof error === 'string' ? { error } : {}),
      ...detailsOf(applied),
    });
  }
  const coordination = coordinationOf(row.raw('coordination'));
  return {
    sdk: row.string('sdk'),
    labels: Object.fromEntries(labels) as Record<string, string>,
    address: row.optionalString('address'),
    namespaces,
    ...(row.has('startedAt') ? { startedAt: row.integer('startedAt') } : {}),
    ...(coordination === undefined ? {} : { coordination }),
  };
}

function releaseOf(name: string, { release, sha256, gray }: ConfigTree): ExtendedRelease {
  if (typeof release !== 'string' || !/^\d{1,20}$/.test(release) || typeof sha256 !== 'string') {
    throw new ConfigModelError('invalid-row', `the instance report: '${name}' has no release number`);
  }
  return { release: BigInt(release), sha256, ...(typeof gray === 'string' ? { gray } : {}) };
}

/**
 * Reads the fields that older SDKs do not write. An unknown source or a malformed list is treated as absent.
 */
function detailsOf(applied: ConfigTree): Partial<AppliedRelease> {
  const { source, causes, overridden } = applied;
  const below = applied['extends'];
  const extended = below === undefined || !isTree(below) ? [] : Object.entries(below);
  return {
    ...(source === 'live' || source === 'cache' || source === 'pinned' ? { source } : {}),
    ...(extended.length === 0
      ? {}
      : {
          extends: new Map(extended.map(([name, each]) => [name, releaseOf(name, isTree(each) ? each : {})])),
        }),
    ...(isTexts(causes) ? { causes } : {}),
    ...(isTexts(overridden) ? { overridden } : {}),
  };
}

function isTexts(value: ConfigValue | undefined): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
