import { type CreateRestore } from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { formatRef, type NamespaceId, type NamespaceRef, refText } from '@conclave/config-model';
import { type ReleaseHead } from '../../pipeline/changes/release-digests.js';
import { restoresTimeBefore, UndoneReleases } from '../../pipeline/changes/undone-releases.js';
import { isUnapproved, type ProtectionRow } from '../../pipeline/protection/protections.js';
import { type Principal } from '../../platform/access/principal.js';
import { type RestorePlan } from './restore-planner.js';

/** Why a restore cannot skip approval; undefined when it can. One user alone may only return to an accepted state. */
export function emergencyObstacle(
  principal: Principal,
  { env, app, secrets = [], preflight }: CreateRestore,
  plan: RestorePlan,
  protection: ProtectionRow,
): string | undefined {
  if (!protection.allowsEmergency) return `root has not allowed emergency restores in '${env}'`;
  if (!principal.may('releaser', { env, app, namespace: '*' }))
    return `an emergency restore needs the role releaser for all of ${env}/${app}`;
  if (secrets.length > 0) return 'an emergency restore cannot bring back an older secret';
  if (preflight?.override !== undefined || (preflight?.acknowledge?.length ?? 0) > 0)
    return 'an emergency restore cannot override preflight';
  for (const { document } of plan.changed) {
    const obstacle = rejectedRelease(plan, document.id, protection.since);
    if (obstacle !== undefined) return obstacle;
  }
  return undefined;
}

/** Checks the releases that gave a namespace its values at the restored moment, including those of its bases. */
function rejectedRelease(
  { history, moment }: RestorePlan,
  id: NamespaceId,
  since: Revision,
): string | undefined {
  const laterOf = (ref: NamespaceRef): readonly ReleaseHead[] =>
    history.chains
      .get(formatRef(ref))!
      .releases.flatMap(({ head, revision }) => (revision > moment.revision ? head : []));
  for (const ref of history.withBases(id, moment)) {
    const release = history.releaseAt(ref, moment);
    if (typeof release !== 'object') continue;
    const { head, revision: createRevision } = release;
    const later = laterOf(ref);
    const name = `the release that ${refText(ref)} had at that time`;
    const chain = history.chains.get(formatRef(ref))!;
    // A restore of the extending namespace undoes a base's release through overrides.
    const isUndone =
      UndoneReleases.of(chain).undoOf(head.number, { countsOverrides: false }) !== undefined ||
      (formatRef(ref) !== formatRef(id) && laterOf(id).some((each) => restoresTimeBefore(each, head)));
    if (isUndone)
      return `${name} has been undone; a time before that release, or after its undo, can qualify`;
    if (later.length === 0) continue;
    if (isUnapproved({ createRevision }, head, since)) return `${name} was not approved`;
    if ((chain.completeSince ?? 0) > head.createdAt) return `a purged release may have undone ${name}`;
  }
  return undefined;
}
