import { flagTable, type OptionName, type OptionValues } from './flag-table.js';
import { mistakeAbout, type Source } from './given.js';
import { type InitialCluster } from './initial-cluster.js';

/** These apply to one start, so the command line can set them next to a configuration file. */
export const recoveryOptions: ReadonlySet<OptionName> = new Set([
  'recoverMember',
  'forceNewCluster',
  'bumpRevision',
  'restoreGrace',
]);

export type Recovery = Pick<OptionValues, 'forceNewCluster' | 'bumpRevision'>;

/**
 * Resolves `--recover-member`. Members may share their settings, as the pods of a StatefulSet do, and each one
 * that forced a new cluster would grant the same locks.
 */
export function deriveRecovery(values: OptionValues, members: InitialCluster, source: Source): Recovery {
  const { recoverMember, name, forceNewCluster, bumpRevision } = values;
  if (recoverMember === '') {
    if (bumpRevision !== undefined && !forceNewCluster)
      source.notices.push({ level: 'warn', text: '--bump-revision is ignored without --force-new-cluster' });
    return { forceNewCluster, bumpRevision };
  }
  if (recoverMember === name) return { forceNewCluster: true, bumpRevision: bumpRevision ?? 'time' };
  const { subject } = source.given.get('recoverMember')!;
  if (members.has(recoverMember)) {
    const text = `${subject} names ${recoverMember}, so this member, ${name}, starts without a recovery`;
    source.notices.push({ level: 'warn', text });
  } else {
    const problem = `names no member of --initial-cluster; this member is "${name}"`;
    source.mistakes.push(mistakeAbout(flagTable.recoverMember, subject, recoverMember, problem));
  }
  return { forceNewCluster: false, bumpRevision: undefined };
}
