import { type ConclaveClient, type Revision, type StateView } from '@conclave/client';
import {
  type CandidateRow,
  currentKey,
  decodeCurrent,
  formatRef,
  type NamespaceId,
  parseRef,
} from '@conclave/config-model';
import { hasReceived, type Report } from '../../fleet/instance/taken-releases.js';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { type LinkGraph } from '../../platform/namespace/link-graph.js';
import { isSharedWith, readAccess } from '../../platform/namespace/sharing.js';
import { readRelease } from '../../platform/namespace/stored-namespace.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { type Candidate } from '../publishing/candidate.js';

export interface AskedApp {
  readonly app: string;
  readonly reports: readonly Report[];
  /** The instances run gray releases of these, but must validate the current ones, which new instances get. */
  readonly gray: readonly string[];
}

/**
 * The documents that one app's instances need for a check. Undefined when the app may read none of them. An
 * instance writes its own report, so a report selects documents but never grants access to one.
 */
export async function candidatesFor(
  client: Pick<ConclaveClient, 'kv'>,
  candidate: Candidate,
  graph: LinkGraph,
  { app, reports, gray }: AskedApp,
): Promise<readonly CandidateRow[] | undefined> {
  const { env, documents } = candidate.proposal;
  const { requested, inherited } = namespacesIn(reports);
  const bases = distinctRefs(
    documents.flatMap((one) => (requested.has(formatRef(one.id)) ? one.extends : [])),
  );
  const rows: CandidateRow[] = [];
  for (const { id, format, content, extends: below } of documents) {
    if (!requested.has(formatRef(id)) && !inherited.has(formatRef(id)) && !includesRef(bases, id)) continue;
    if ((await readAccess(candidate.reads, graph, id, app)) === undefined) continue;
    rows.push({ ref: id, format, content, extends: below, isBase: false });
  }
  if (rows.length === 0) return undefined;
  for (const name of new Set(gray)) {
    const id = { ...parseRef(name), env };
    if (
      includesRef(
        documents.map((each) => each.id),
        id,
      )
    )
      continue;
    if ((await readAccess(candidate.reads, graph, id, app)) !== undefined)
      rows.push(...(await currentRow(client, candidate, id)));
  }
  const needed = rows.flatMap((row) => (requested.has(formatRef(row.ref)) ? row.extends : []));
  for (const base of distinctRefs([...bases, ...needed])) {
    const id = { ...base, env };
    if (rows.some(({ ref }) => formatRef(ref) === formatRef(id))) continue;
    if (!(await isSharedWith(candidate.reads, id, app))) continue;
    for (const row of await currentRow(client, candidate, id))
      rows.push({ ...row, extends: [], isBase: true });
  }
  return rows;
}

/**
 * Makes the commit compare every other release that these instances validate the proposal with.
 *
 * @returns the revisions that the instances must have, by `app/namespace`.
 */
export function pinReleases(
  { proposal: { env, documents }, reads }: Candidate,
  reports: readonly Report[],
  { entries, revision }: StateView<LiveRow>,
): ReadonlyMap<string, Revision> {
  const { requested, inherited } = namespacesIn(reports);
  const names = new Set([...requested, ...inherited]);
  for (const { id } of documents) names.delete(formatRef(id));
  const revisions = new Map<string, Revision>();
  for (const name of names) {
    const key = currentKey({ ...parseRef(name), env });
    const compared = reads.include(key, entries.get(key)?.modRevision ?? 0n, revision);
    // The check is visible to the app, which may have been denied this namespace.
    if (reports.some(({ row }) => hasReceived(row, name))) revisions.set(name, compared);
  }
  return revisions;
}

function namespacesIn(reports: readonly Report[]): Record<'requested' | 'inherited', ReadonlySet<string>> {
  const [requested, inherited] = [new Set<string>(), new Set<string>()];
  for (const { row } of reports) {
    row.namespaces.forEach((applied, name) => {
      requested.add(name);
      applied.extends?.forEach((_, base) => inherited.add(base));
    });
  }
  return { requested, inherited };
}

async function currentRow(
  client: Pick<ConclaveClient, 'kv'>,
  { reads }: Candidate,
  id: NamespaceId,
): Promise<readonly CandidateRow[]> {
  const entry = await reads.get(currentKey(id));
  if (entry === null) return [];
  const { format, release, content: inline, extends: bases } = decodeCurrent(entry.text);
  const content = inline ?? (await readRelease(client, id, release))?.content;
  return content === undefined ? [] : [{ ref: id, format, content, extends: bases, isBase: false }];
}
