import { type ConclaveClient } from '@conclave/client';
import {
  type CandidateRow,
  currentKey,
  decodeCurrent,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  parseRef,
} from '@conclave/config-model';
import { type Report } from '../../fleet/instance/taken-releases.js';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { decisionOn, isSharedWith } from '../../platform/namespace/sharing.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type Candidate } from '../publishing/candidate.js';

/**
 * The documents that one app's instances need for a check. Undefined when the app may not read one of them. An
 * instance writes its own report, so a report selects documents but never grants access to one.
 */
export async function candidatesFor(
  client: Pick<ConclaveClient, 'kv'>,
  candidate: Candidate,
  app: string,
  reports: readonly Report[],
): Promise<readonly CandidateRow[] | undefined> {
  const { env, documents } = candidate.proposal;
  const namespaces = reports.flatMap(({ row }) => [...row.namespaces]);
  const requested = new Set(namespaces.map(([name]) => name));
  const inherited = new Set(namespaces.flatMap(([, applied]) => [...(applied.extends?.keys() ?? [])]));
  const bases = distinctRefs(
    documents.flatMap((one) => (requested.has(formatRef(one.id)) ? one.extends : [])),
  );
  const rows: CandidateRow[] = [];
  for (const { id, format, content, extends: below } of documents) {
    if (!requested.has(formatRef(id)) && !inherited.has(formatRef(id)) && !includesRef(bases, id)) continue;
    const dependents = namespaces.filter(([, applied]) => applied.extends?.has(formatRef(id)) === true);
    const own = [...new Set(dependents.map(([name]) => name))].flatMap((name) => ownRef(app, name) ?? []);
    // Reading through the candidate makes the commit fail when a dependent is released after the check.
    if (id.app === app) await Promise.all(own.map((ref) => candidate.after(ref)));
    if (!(await mayRead(candidate, id, app, own))) return undefined;
    rows.push({ ref: id, format, content, extends: below, isBase: false });
  }
  for (const base of bases) {
    const id = { ...base, env };
    if (rows.some(({ ref }) => formatRef(ref) === formatRef(id))) continue;
    if (await isSharedWith(candidate.reads, id, app))
      rows.push(...(await currentBase(client, candidate, id)));
  }
  return rows;
}

/** Undefined for a namespace of another app, and for a malformed name, which must not fail a release. */
export function ownRef(app: string, name: string): NamespaceRef | undefined {
  try {
    const ref = parseRef(name);
    return ref.app === app ? ref : undefined;
  } catch {
    return undefined;
  }
}

/** A released link to a namespace that has become private keeps its access, until the owner rejects it. */
async function mayRead(
  { reads }: Candidate,
  id: NamespaceId,
  app: string,
  dependents: readonly NamespaceRef[],
): Promise<boolean> {
  if (await isSharedWith(reads, id, app)) return true;
  if ((await decisionOn(reads, id, app)) === 'rejected') return false;
  for (const ref of dependents) {
    const entry = await reads.get(currentKey({ ...ref, env: id.env }));
    if (entry !== null && includesRef(decodeCurrent(entry.text).extends, id)) return true;
  }
  return false;
}

async function currentBase(
  client: Pick<ConclaveClient, 'kv'>,
  { reads }: Candidate,
  id: NamespaceId,
): Promise<readonly CandidateRow[]> {
  const entry = await reads.get(currentKey(id));
  if (entry === null) return [];
  const { format, release, content: inline } = decodeCurrent(entry.text);
  const content = inline ?? (await readRelease(client, id, release))?.content;
  return content === undefined ? [] : [{ ref: id, format, content, extends: [], isBase: true }];
}
