import { type Flag } from './flag.js';
import { backupFlags } from './flags/backup.js';
import { clusteringFlags } from './flags/clustering.js';
import { centerFlags } from './flags/center.js';
import { inertMemberFlags, memberFlags } from './flags/member.js';
import { observabilityFlags, tuningFlags } from './flags/observability.js';
import { securityFlags } from './flags/security.js';

/**
 * All options of the server, by the name of their property. Parsing, checks, help and types are all derived
 * from this table.
 */
export const flagTable = {
  ...memberFlags,
  ...clusteringFlags,
  ...securityFlags,
  ...observabilityFlags,
  ...centerFlags,
  ...backupFlags,
  ...tuningFlags,
  ...inertMemberFlags,
} as const;

export type OptionName = keyof typeof flagTable;

/** The values of all options. Durations are milliseconds, sizes are bytes. */
export type OptionValues = {
  readonly [K in OptionName]: (typeof flagTable)[K] extends Flag<infer T> ? T : never;
};

/** The flags in the groups of `--help`. */
export const flagGroups: readonly { readonly title: string; readonly flags: readonly Flag<unknown>[] }[] = [
  { title: 'Member', flags: Object.values(memberFlags) },
  { title: 'Clustering', flags: Object.values(clusteringFlags) },
  { title: 'Security', flags: Object.values(securityFlags) },
  { title: 'Logging and metrics', flags: Object.values(observabilityFlags) },
  { title: 'Config center', flags: Object.values(centerFlags) },
  { title: 'Backups', flags: Object.values(backupFlags) },
  { title: 'Tuning', flags: Object.values(tuningFlags) },
  { title: 'Accepted for etcd compatibility and ignored', flags: Object.values(inertMemberFlags) },
];

export const optionNames = Object.keys(flagTable) as readonly OptionName[];

const nameOfFlag = new Map<string, OptionName>();
for (const name of optionNames) {
  const flag: Flag<unknown> = flagTable[name];
  for (const spelling of [flag.flag, ...flag.aliases]) nameOfFlag.set(spelling, name);
}

/** Finds the option for the name of a flag, which may be an older name. */
export function optionOf(flag: string): OptionName | undefined {
  return nameOfFlag.get(flag);
}

/** All names of flags, including older ones. */
export const knownFlags: readonly string[] = [...nameOfFlag.keys()];

/** Converts the name of a flag for the environment: `listen-client-urls` becomes `LISTEN_CLIENT_URLS`. */
export function environmentSuffix(flag: string): string {
  return flag.toUpperCase().replaceAll('-', '_');
}
