import { resolve } from 'node:path';
import { formatBytes } from '@conclave/config-model';
import { type RestoredMember, type SkippedRestore } from './restore-member.js';
import { type RestorePlan } from './restore-plan.js';
import { type SnapshotContents } from './snapshot-contents.js';
import { type SnapshotSource } from './snapshot-source.js';

/** The result of a command, for scripts and for people. */
export interface Report {
  readonly json: Readonly<Record<string, unknown>>;
  readonly lines: readonly string[];
  /** Printed to standard error in every format. */
  readonly warnings?: readonly string[];
}

/** `hash`, `revision`, `totalKey` and `totalSize` have etcdutl's names. The revision is a string, as in every command. */
export function statusReport(snapshot: SnapshotSource, contents: SnapshotContents): Report {
  const { origin, revision, keys, leases, users, isAuthEnabled, masterKeys } = contents;
  const clusterId = origin?.clusterId.toString(16) ?? null;
  const takenAt = origin === undefined ? null : isoTime(origin.takenAt);
  const rows: readonly (readonly [string, string | number])[] = [
    ['Format', snapshot.format],
    ['Taken at', takenAt ?? `not recorded (file modified at ${isoTime(snapshot.modifiedAt)})`],
    ['Cluster ID', clusterId ?? 'not recorded'],
    ['Revision', revision],
    ['Keys', keys],
    ['Leases', leases],
    ['Users', `${users} (authentication ${isAuthEnabled ? 'enabled' : 'disabled'})`],
    ['Size', formatBytes(snapshot.bytes)],
    ['Checksum', snapshot.digest],
    ...keyringNote(contents).map((note) => ['Master keys', note] as const),
  ];
  return {
    json: {
      ...{ hash: Number.parseInt(snapshot.digest.slice(0, 8), 16), revision: String(revision) },
      ...{ totalKey: keys, totalSize: snapshot.bytes, checksum: snapshot.digest },
      ...{ format: snapshot.format, takenAt, clusterId, leases, users, authEnabled: isAuthEnabled },
      ...(masterKeys.length === 0 ? {} : { masterKeys }),
    },
    lines: rows.map(([name, value]) => `${name.padEnd(12)}${value}`),
  };
}

export function restoreReport(plan: RestorePlan, result: RestoredMember | SkippedRestore): Report {
  if (result.kind !== 'restored') return skippedReport(plan, result);
  const { contents, identity } = result;
  const { revision, keys } = contents;
  const [clusterId, memberId] = [identity.clusterId.toString(16), identity.memberId.toString(16)];
  const takenAt = isoTime(result.backupAt);
  const time = contents.origin === undefined ? `${takenAt} (the file's modification time)` : takenAt;
  const others = [...plan.members.keys()].filter((name) => name !== plan.name);
  return {
    json: {
      ...{ restored: true, dataDir: plan.dataDir, takenAt, revision: String(revision), totalKey: keys },
      ...{ exact: plan.revision === 'exact', clusterId, clusterIdSource: identity.clusterIdSource, memberId },
    },
    lines: [
      `Restored member ${plan.name} (${memberId}) of cluster ${clusterId} into ${resolve(plan.dataDir)}.`,
      `The backup is from ${time}: revision ${revision}, ${keys} ${keys === 1 ? 'key' : 'keys'}.`,
      ...revertedLines(plan, contents),
      others.length === 0
        ? 'It is the only member, and serves alone. Do not restore this file on another member.'
        : `Restore the same file with the same member list and options on: ${others.join(', ')}.`,
      plan.revision === 'exact'
        ? 'Revisions, history and leases are unchanged. Fencing tokens issued after the backup will repeat.'
        : 'Once started, the cluster waits for --restore-grace, raises its revision, and then serves clients.',
      ...keyringNote(contents).map((note) => `Secrets need these master keys: ${note}.`),
      'Keep the old cluster stopped.',
    ],
    warnings: [
      ...(identity.clusterIdSource === 'flags' ? [guessedIdWarning(clusterId)] : []),
      ...omittedMembersWarning(plan, contents),
    ],
  };
}

/** Members with different lists reject each other, but a short list can have a quorum of its own. */
function omittedMembersWarning(plan: RestorePlan, { members }: SnapshotContents): readonly string[] {
  const names = members.map(({ name }) => name);
  const omitted = names.filter((name) => name !== '' && !plan.members.has(name)).sort();
  if (plan.clusterId === 'new' || omitted.length === 0 || !names.includes(plan.name)) return [];
  return [
    `the backup's cluster also had ${omitted.join(', ')}, which --initial-cluster omits. If the list is outdated, ` +
      'correct it (`conclave init sync`), move the data directory aside and restore again. Members with different ' +
      'lists form separate clusters.',
  ];
}

function revertedLines(plan: RestorePlan, { hasCenterData }: SnapshotContents): readonly string[] {
  if (!hasCenterData) return ['Later changes are undone, including those to users, passwords and roles.'];
  return [
    'Later changes are undone, including releases. Check these, and apply the missing changes again:',
    '  protection  environments that were protected later need no approval',
    '  keys        retired keys are back, and later ones are missing (conclave config keys list APP)',
    '  tokens      revoked app tokens work again, and later ones are missing',
    '  users       deleted users, earlier passwords and earlier roles are back',
    plan.revision === 'exact'
      ? 'Rollouts in the backup continue. Abort any that were aborted after it.'
      : 'Rollouts and trials in the backup end before any client is served. Their changes return to the drafts.',
  ];
}

function keyringNote({ masterKeys }: SnapshotContents): readonly string[] {
  if (masterKeys.length === 0) return [];
  return [`${masterKeys.join(', ')} (not in the snapshot; without that keyring file, its secrets are lost)`];
}

function guessedIdWarning(clusterId: string): string {
  return (
    `the snapshot does not record its cluster ID, so ${clusterId} was derived from --initial-cluster and ` +
    '--initial-cluster-token. If the old cluster was founded with other values, restore again with ' +
    '--cluster-id. Otherwise SQL gates reject lock holders until you call `adopt`.'
  );
}

function skippedReport({ name, dataDir }: RestorePlan, skipped: SkippedRestore): Report {
  const reason =
    skipped.kind === 'not-empty'
      ? `${dataDir} is not empty.`
      : `member ${name} has already restored this file. To restore it again, delete ${skipped.record}.`;
  return { json: { restored: false, dataDir, reason: skipped.kind }, lines: [`Nothing restored: ${reason}`] };
}

function isoTime(at: number): string {
  return new Date(at).toISOString();
}
