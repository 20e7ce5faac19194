import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hasProgram, type MemberKind, repositoryRoot } from './member-process.js';

/** The servers for end-to-end tests. CLIENT_TARGETS=etcd,conclave selects them. */
export const targets: readonly MemberKind[] = chosen();

/**
 * The servers for slow tests. A quick run uses only one of them, our own if it is built; a full run uses
 * both.
 */
export const quickTargets: readonly MemberKind[] =
  process.env['CONCLAVE_FULL'] === '1' || !targets.includes('conclave') ? targets : ['conclave'];

/** etcdctl competes for locks in some tests, and shows what is stored in others. */
export const hasEtcdctl = hasProgram('etcdctl');

function chosen(): readonly MemberKind[] {
  const wanted = process.env['CLIENT_TARGETS']?.split(',');
  const available: MemberKind[] = [];
  if (hasProgram('etcd')) available.push('etcd');
  const built = ['bin/conclave', 'apps/server/dist/main.js'].every((path) =>
    existsSync(join(repositoryRoot, path)),
  );
  if (built) available.push('conclave');
  return wanted === undefined ? available : available.filter((kind) => wanted.includes(kind));
}
