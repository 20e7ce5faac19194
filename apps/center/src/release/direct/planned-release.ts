import { CenterError, type DraftToRelease } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import {
  type ConfigValue,
  editDocument,
  editorsOf,
  type NamespaceId,
  parseReleased,
  wholeDocument,
} from '@conclave/config-model';
import { problemOf } from '../../editing/draft/draft.service.js';
import { effectiveDraft, type EffectiveDraft, sameExtends } from '../../editing/draft/effective-draft.js';
import { readNamespace, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';

/** A draft together with the document that it would put in force. */
export interface PlannedRelease {
  readonly stored: StoredNamespace;
  /** Undefined when there is no draft, or the draft equals the current release. */
  readonly document: DocumentToRelease | undefined;
}

/**
 * Plans the release of a draft, as its author saw it.
 *
 * @throws CenterError (rejects): `conflict` when something has changed since the author looked, `invalid` for
 * a draft that cannot be released.
 */
export async function planRelease(
  client: Pick<ConclaveClient, 'kv'>,
  env: string,
  asked: DraftToRelease,
): Promise<PlannedRelease> {
  const id: NamespaceId = { env, app: asked.app, namespace: asked.namespace };
  const stored = await readNamespace(client, id);
  const draft = await effectiveDraft(client, stored);
  checkSeen(asked, stored);
  if (draft === undefined) return { stored, document: undefined };
  checkReleasable(id, draft);
  const without = new Set(asked.without);
  const content = without.size === 0 ? draft.content : withoutPaths(id, draft, stored, without);
  const { current } = stored;
  if (
    content === current?.content &&
    draft.format === current.row.format &&
    sameExtends(draft, current.row)
  ) {
    return { stored, document: undefined };
  }
  return { stored, document: documentOf(stored, draft, content, without) };
}

function documentOf(
  { id, current, draft: saved }: StoredNamespace,
  draft: EffectiveDraft,
  content: string,
  without: ReadonlySet<string>,
): DocumentToRelease {
  const { format, extends: below, revision, changes } = draft;
  const isByPath = (path: string): boolean => format === 'text' || path !== wholeDocument;
  const kept = new Map([...changes].filter(([path]) => without.has(path) || !isByPath(path)));
  const rest =
    without.size === 0 || saved === undefined
      ? undefined
      : { ...saved.row, format, extends: below, content: draft.content, changes: kept };
  return {
    id,
    format,
    content,
    extends: below,
    seenCurrent: current?.revision ?? 0n,
    draft: { seen: revision, rest },
    editors: editorsOf(saved?.row),
    ...(without.size === 0 ? {} : { without: [...without] }),
    // Without notes, readers of a release find its changed paths by comparing it with the previous one.
    changes: new Map([...changes].filter(([path]) => !without.has(path) && isByPath(path))),
  };
}

/** The draft without its changes at these paths, which get the values in force. */
function withoutPaths(
  id: NamespaceId,
  draft: EffectiveDraft,
  { current }: StoredNamespace,
  without: ReadonlySet<string>,
): string {
  const drafted = parseReleased(draft.format, draft.content).document.values;
  const inForce =
    current === undefined
      ? new Map<string, ConfigValue>()
      : parseReleased(current.row.format, current.content).document.values;
  const unknown = [...without].find((path) => !drafted.has(path) && !inForce.has(path));
  if (unknown !== undefined) throw failed('invalid', id, `has no value at '${unknown}' to leave out`);
  return editDocument(
    draft.format,
    draft.content,
    new Map([...without].map((path) => [path, inForce.get(path)])),
  );
}

function checkSeen(
  { seenCurrent, seenDraft }: DraftToRelease,
  { id, current, draft }: StoredNamespace,
): void {
  const moved = 'after you reviewed it; nothing was released; review it again';
  if (seenCurrent !== undefined && seenCurrent !== (current?.revision ?? 0n).toString()) {
    throw failed('conflict', id, `was released ${moved}`);
  }
  if (seenDraft !== undefined && seenDraft !== (draft?.revision ?? 0n).toString()) {
    throw failed('conflict', id, `was edited ${moved}`);
  }
}

function checkReleasable(id: NamespaceId, draft: EffectiveDraft): void {
  const problem = problemOf(draft);
  if (problem !== undefined) throw failed('invalid', id, `cannot be released: ${problem}`);
  const paths = draft.conflicts.map(({ path }) => path || 'the text');
  if (paths.length === 0) return;
  const message = `conflicts with a newer release at ${paths.join(', ')}; set all of these paths in one edit, or save the whole text`;
  throw failed('conflict', id, message);
}

function failed(code: 'invalid' | 'conflict', { app, namespace }: NamespaceId, what: string): CenterError {
  return new CenterError({ code, message: `${app}/${namespace} ${what}` });
}
