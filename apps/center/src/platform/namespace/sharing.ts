import { CenterError, type ConfigRole, type LinkDecision, type Scope } from '@conclave/center-api';
import { type Entry } from '@conclave/client';
import {
  decodeNamespace,
  encodeSegment,
  formatRef,
  type NamespaceId,
  namespaceKey,
  type NamespaceRef,
  purgedKey,
  refText,
} from '@conclave/config-model';
import { distinctRefs, includesRef } from './dependents.js';
import { type LinkGraph } from './link-graph.js';

/** `client.kv`, or the read set of a release. */
export interface RowSource {
  get(key: string): Promise<Entry | null>;
}

/** The part of a principal that needs no Nest. */
export interface RoleHolder {
  may(role: ConfigRole, scope: Scope): boolean;
}

/** Any role in an environment allows viewing the released values of its public namespaces, and nothing else of them. */
export function canViewReleased(caller: RoleHolder, id: NamespaceId, isPublic: boolean): boolean {
  const { env, app, namespace } = id;
  return caller.may('viewer', isPublic ? { env } : { env, app, namespace });
}

/** Reads the store and not the cached rows, so that making a namespace private takes effect at once. */
export async function isPublic(rows: RowSource, ref: NamespaceRef): Promise<boolean> {
  const entry = await rows.get(namespaceKey(ref));
  return entry !== null && decodeNamespace(entry.text).public;
}

export function decisionsPrefix(env: string): string {
  return `/conclave/sharing/decisions/${encodeSegment(env, 'env')}/`;
}

/** The owner decides per app, because all namespaces of an app share its tokens. */
export function decisionKey(base: NamespaceId, app: string): string {
  return `${decisionsPrefix(base.env)}${formatRef(base)}/${encodeSegment(app, 'app')}`;
}

/** The owner's decision on an app's links to a private namespace. */
export async function decisionOn(
  rows: RowSource,
  base: NamespaceId,
  app: string,
): Promise<LinkDecision | undefined> {
  const entry = await rows.get(decisionKey(base, app));
  if (entry === null) return undefined;
  // A name can be deleted and created again by another team, which must not inherit the decision. An app can exist
  // without a row, so only the record of a purge shows that it is another app.
  const [namespace, purge] = await Promise.all([
    rows.get(namespaceKey(base)),
    rows.get(purgedKey({ kind: 'app', app })),
  ]);
  const replacedAt = [namespace?.createRevision ?? 0n, purge?.modRevision ?? 0n];
  if (replacedAt.some((revision) => revision > entry.modRevision)) return undefined;
  return entry.text === 'approved' ? 'approved' : 'rejected';
}

/** True when the owner lets the app read the namespace. */
export async function isSharedWith(rows: RowSource, base: NamespaceId, app: string): Promise<boolean> {
  if (base.app === app || (await isPublic(rows, base))) return true;
  return (await decisionOn(rows, base, app)) === 'approved';
}

/**
 * Who may read a namespace now; undefined for an app that may not. `linked`: the namespace is private, but a release
 * of the app already extends it, and the owner has not decided on that link. Reports never grant access.
 */
export async function readAccess(
  rows: RowSource,
  graph: LinkGraph,
  base: NamespaceId,
  app: string,
): Promise<'shared' | 'linked' | undefined> {
  if (await isSharedWith(rows, base, app)) return 'shared';
  const isLinked = graph.namespaces(app).some((ref) => includesRef(graph.basesOf(ref), base));
  return isLinked && (await decisionOn(rows, base, app)) === undefined ? 'linked' : undefined;
}

/**
 * Rejects a new link to a namespace that is not shared with the app. The links of the current release stay valid,
 * because running instances depend on them. A private and a missing namespace get the same error, so that it does not
 * reveal other teams' names.
 *
 * @throws CenterError `invalid` (rejects).
 */
export async function checkShared(
  rows: RowSource,
  id: NamespaceId,
  bases: readonly NamespaceRef[],
  currentBases: readonly NamespaceRef[] | undefined,
): Promise<void> {
  for (const base of distinctRefs(bases)) {
    if (includesRef(currentBases, base) || (await isSharedWith(rows, { ...base, env: id.env }, id.app)))
      continue;
    const remedy = 'ask its owner to make it public, or remove it from the extended namespaces';
    throw cannotExtend(id, base, 'is not a public namespace', remedy);
  }
}

export function cannotExtend(
  id: NamespaceRef,
  base: NamespaceRef,
  reason: string,
  remedy: string,
): CenterError {
  const message = `${refText(id)} cannot extend ${refText(base)}, which ${reason}; nothing was changed; ${remedy}`;
  return new CenterError({ code: 'invalid', message, field: 'extends' });
}
