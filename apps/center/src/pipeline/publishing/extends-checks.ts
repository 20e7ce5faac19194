import { CenterError } from '@conclave/center-api';
import { type DocumentFormat, familyOf, formatRef, type NamespaceRef, refText } from '@conclave/config-model';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import {
  cannotExtend,
  canViewReleased,
  checkShared,
  decisionOn,
  isPublic,
} from '../../platform/namespace/sharing.js';
import { type Candidate, type ReleaseCheck } from './candidate.js';
import { type DocumentToRelease } from './release-request.js';

const formatRule = 'properties extend properties, and JSON and YAML extend each other';
const namedDependentsMax = 10;

/** Visibility comes first, because the other errors describe the base. */
export const extendsChecks: readonly ReleaseCheck[] = [
  checkVisibility,
  checkRejectedLinks,
  checkBases,
  checkCycles,
  checkDependents,
].map((check) => async (candidate) => {
  for (const document of candidate.proposal.documents) await check(candidate, document);
});

function checkVisibility(candidate: Candidate, document: DocumentToRelease): Promise<void> {
  return checkShared(candidate.reads, document.id, document.extends, candidate.before(document)?.extends);
}

/** Rollbacks and restores are exempt, so that another team's decision cannot prolong an incident. */
async function checkRejectedLinks(
  { proposal, reads }: Candidate,
  document: DocumentToRelease,
): Promise<void> {
  if (proposal.kind === 'rollback' || proposal.kind === 'restore') return;
  const { env, app } = document.id;
  for (const base of document.extends) {
    if (base.app === app || (await isPublic(reads, base))) continue;
    if ((await decisionOn(reads, { ...base, env }, app)) !== 'rejected') continue;
    const remedy = 'remove it from the extended namespaces, or ask its owner to approve the link';
    throw cannotExtend(document.id, base, 'is private, and whose owner rejected the link', remedy);
  }
}

async function checkBases(candidate: Candidate, document: DocumentToRelease): Promise<void> {
  const { id, format } = document;
  for (const ref of document.extends) {
    const base = await candidate.after(ref);
    // Instances skip a base without a release, so an existing link to one must not block a fix.
    if (base === undefined && !includesRef(candidate.before(document)?.extends, ref)) {
      throw cannotExtend(
        id,
        ref,
        `has no release in ${id.env}`,
        'release it first, or release both together',
      );
    }
    if (base !== undefined && !canExtend(format, base.format)) {
      throw cannotExtend(id, ref, `is ${base.format} and not ${format}`, formatRule);
    }
  }
}

/** The error leaves out the namespaces in between, which may be private. */
async function checkCycles(candidate: Candidate, document: DocumentToRelease): Promise<void> {
  const { id } = document;
  const visited = new Set<string>();
  const leadsBack = async (ref: NamespaceRef): Promise<boolean> => {
    if (formatRef(ref) === formatRef(id)) return true;
    if (visited.has(formatRef(ref))) return false;
    visited.add(formatRef(ref));
    for (const next of (await candidate.after(ref))?.extends ?? []) if (await leadsBack(next)) return true;
    return false;
  };
  for (const base of document.extends) {
    if (includesRef(candidate.before(document)?.extends, base) || !(await leadsBack(base))) continue;
    throw cannotExtend(id, base, 'would form a cycle', 'remove it from the extended namespaces');
  }
}

async function checkDependents(candidate: Candidate, document: DocumentToRelease): Promise<void> {
  const { id, format } = document;
  const before = candidate.before(document);
  // New links need a released base, so a first release is not worth a scan of the environment.
  if (before === undefined || familyOf(before.format) === familyOf(format)) return;
  const broken = (await candidate.dependents(document)).filter(({ head }) => !canExtend(head.format, format));
  if (broken.length === 0) return;
  const names = new Set<string>();
  for (const dependent of distinctRefs(broken.map((each) => each.id))) {
    const isVisible = canViewReleased(
      candidate.proposal.caller,
      dependent,
      await isPublic(candidate.reads, dependent),
    );
    names.add(isVisible ? refText(dependent) : `a namespace of ${dependent.app}`);
  }
  const more = names.size > namedDependentsMax ? ` and ${names.size - namedDependentsMax} more` : '';
  const message =
    `${refText(id)} cannot change from ${before.format} to ${format}, because it is extended by ` +
    `${[...names].slice(0, namedDependentsMax).join(', ')}${more} (${formatRule}); nothing was changed; ` +
    'remove those links first, or change all formats in one release';
  throw new CenterError({ code: 'invalid', message, field: 'format' });
}

function canExtend(format: DocumentFormat, base: DocumentFormat): boolean {
  return format !== 'text' && familyOf(format) === familyOf(base);
}
