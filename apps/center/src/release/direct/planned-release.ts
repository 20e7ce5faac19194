import { CenterError, type DraftToRelease } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import {
  type AbortedChanges,
  abortedIn,
  ConfigModelError,
  type ConfigValue,
  copyValues,
  differenceOf,
  editorsOf,
  type NamespaceId,
  type PartialDraft,
  valuesOf,
  wholeDocument,
  withoutChanges,
} from '@conclave/config-model';
import { effectiveDraft, type EffectiveDraft, sameExtends } from '../../editing/draft/effective-draft.js';
import { problemOf } from '../../editing/draft/shown-namespace.js';
import { type Version } from '../../pipeline/changes/effective-values.js';
import {
  currentVersion,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { type DocumentToRelease } from '../../pipeline/publishing/release-request.js';

/** A draft together with the document that it would put in force. */
export interface PlannedRelease {
  readonly stored: StoredNamespace;
  /** Undefined when there is no draft, or the draft equals the current release. */
  readonly document: DocumentToRelease | undefined;
  /** The changes of an aborted rollout that stay in the draft. */
  readonly withheld?: AbortedChanges;
  /** True if a later release has all changes of the draft. */
  readonly isRedundant?: boolean;
}

/**
 * Plans the release of a draft, as its author saw it.
 *
 * @param includesAborted false leaves out the changes that an aborted rollout has returned to the draft.
 * @throws CenterError (rejects): `conflict` when something has changed since the author looked, `invalid` for
 * a draft that cannot be released.
 */
export async function planRelease(
  client: Pick<ConclaveClient, 'kv'>,
  env: string,
  asked: DraftToRelease,
  includesAborted = true,
): Promise<PlannedRelease> {
  const id: NamespaceId = { env, app: asked.app, namespace: asked.namespace };
  const stored = await readNamespace(client, id);
  const draft = await effectiveDraft(client, stored);
  checkSeen(asked, stored);
  if (draft === undefined) return { stored, document: undefined };
  checkReleasable(id, draft);
  const { content, paths: without } = withoutPaths(draft, stored, asked.without ?? []);
  const current = currentVersion(stored);
  const planned = { format: draft.format, extends: draft.extends, content };
  if (content === current?.content && draft.format === current.format && sameExtends(draft, current)) {
    const isRedundant = draft.content === content && stored.draft?.row.basedOn !== current.release;
    return { stored, document: undefined, isRedundant };
  }
  const named = {
    ...((asked.without ?? []).length > 0 && { without: [...new Set(asked.without)] }),
    ...(asked.seenDraft !== undefined && ({ isReviewed: true } as const)),
  };
  const aborted = abortedIn(stored.draft?.row.aborted, current, planned);
  if (aborted === undefined || includesAborted) {
    const marked = aborted === undefined ? {} : ({ includesAborted: true } as const);
    return { stored, document: { ...documentOf(stored, draft, planned, without), ...named, ...marked } };
  }
  const rest = withoutAborted(planned, current, aborted);
  const leftOut = new Set([...without, ...aborted.paths]);
  return {
    stored,
    withheld: aborted,
    document: rest && { ...documentOf(stored, draft, rest, leftOut), ...named },
  };
}

/** Undefined when no other change remains, or the aborted ones cannot be separated from the others. */
function withoutAborted(
  planned: Version,
  current: Version | undefined,
  { paths, extends: hasBases }: AbortedChanges,
): Version | undefined {
  if (paths.includes(wholeDocument)) return undefined;
  const released = (current && valuesOf(current)) ?? new Map<string, ConfigValue>();
  const bases = hasBases === true ? (current?.extends ?? []) : planned.extends;
  try {
    const edits = new Map(paths.map((path) => [path, released.get(path)]));
    const rest = {
      format: planned.format,
      extends: bases,
      content: copyValues(planned, current ?? planned, edits, 'source'),
    };
    const changes = differenceOf(released, valuesOf(rest) ?? released);
    // Removing the last member of an object leaves an empty one, which is no change of a user.
    const planValues = valuesOf(planned);
    const hasChange = changes.some(
      ({ path, after }) => after === undefined || planValues?.has(path) === true,
    );
    return hasChange || !sameExtends(rest, current ?? { extends: [] }) ? rest : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

function documentOf(
  { id, current, draft: saved }: StoredNamespace,
  draft: EffectiveDraft,
  planned: Version,
  without: ReadonlySet<string>,
): DocumentToRelease {
  const { format, extends: below, revision, changes } = draft;
  const isByPath = (path: string): boolean => format === 'text' || path !== wholeDocument;
  const kept = new Map([...changes].filter(([path]) => without.has(path) || !isByPath(path)));
  const rest =
    (without.size === 0 && sameExtends(planned, draft)) || saved === undefined
      ? undefined
      : { ...saved.row, format, extends: below, content: draft.content, changes: kept };
  return {
    id,
    ...planned,
    seenCurrent: current?.revision ?? 0n,
    draft: { seen: revision, rest },
    editors: editorsOf(saved?.row),
    // Without notes, readers of a release find its changed paths by comparing it with the previous one.
    changes: new Map([...changes].filter(([path]) => !without.has(path) && isByPath(path))),
  };
}

/** The draft without its changes at and below these paths, which get the current release's values. */
function withoutPaths(
  draft: EffectiveDraft,
  stored: StoredNamespace,
  paths: readonly string[],
): PartialDraft {
  if (paths.length === 0) return { content: draft.content, paths: new Set() };
  try {
    return withoutChanges(draft, currentVersion(stored), paths);
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    throw failed('invalid', stored.id, `was not released: ${error.message}`);
  }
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
  const paths = draft.conflicts.map(({ path }) => path);
  if (paths.length === 0) return;
  const isWhole = paths.includes(wholeDocument);
  const flags = `--keep-draft or --take-release, followed by ${isWhole ? "''" : 'each path'}`;
  const message = `conflicts with a newer release ${isWhole ? 'as a whole' : `at ${paths.join(', ')}`}; nothing was released; choose a side in the console, or run \`conclave config set\` with ${flags}`;
  throw failed('conflict', id, message);
}

function failed(code: 'invalid' | 'conflict', { app, namespace }: NamespaceId, what: string): CenterError {
  return new CenterError({ code, message: `${app}/${namespace} ${what}` });
}
