import { checkNotDeleted } from '../../platform/namespace/deleted.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { type ReleaseCheck } from './candidate.js';

/**
 * Rejects documents of deleted namespaces, and new links to them. The tombstones join the read set, so a
 * concurrent delete fails the commit. It runs after the visibility check, because its error names the base.
 */
export const deletionCheck: ReleaseCheck = (candidate) => {
  const places = candidate.proposal.documents.flatMap((document) => [
    document.id,
    ...document.extends.filter((base) => !includesRef(candidate.before(document)?.extends, base)),
  ]);
  return checkNotDeleted({ kv: candidate.reads }, places);
};
