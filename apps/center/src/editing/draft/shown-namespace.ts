import {
  type CurrentDocument,
  type DraftDocument,
  type NamespaceState,
  shownChange,
} from '@conclave/center-api';
import {
  abortedIn,
  type ChangeNote,
  ConfigModelError,
  type DocumentFormat,
  type DraftRow,
  formatRef,
  parseDocument,
} from '@conclave/config-model';
import { draftedValues } from '../../platform/namespace/changed-values.js';
import { settingChanges } from '../../platform/namespace/inheritance.js';
import { type InForceDocument, type StoredNamespace } from '../../platform/namespace/stored-namespace.js';
import { type EffectiveDraft } from './effective-draft.js';

/** A release comment may describe private namespaces of the same release. */
export function publicState(stored: StoredNamespace): NamespaceState {
  const current = stored.current && { ...shownCurrent(stored.current, new Map()), comment: '' };
  return {
    ...stored.id,
    format: formatOf(stored),
    isPublic: true,
    isReadOnly: true,
    current: current ?? null,
    draft: null,
  };
}

export function shownDraft(
  { current }: StoredNamespace,
  { savedAt, savedBy, basedOn, aborted: marks }: DraftRow,
  draft: EffectiveDraft,
): DraftDocument {
  const problem = problemOf(draft);
  const inForce = current && { format: current.row.format, content: current.content };
  const aborted = abortedIn(marks, current && { ...current.row, content: current.content }, draft);
  return {
    revision: draft.revision.toString(),
    format: draft.format,
    content: draft.content,
    extends: draft.extends.map(formatRef),
    basedOn: basedOn.toString(),
    savedAt,
    savedBy,
    changes: problem === undefined ? draftedValues(inForce, draft, draft.changes) : [],
    ...settingChanges(current?.row, draft),
    ...(problem === undefined ? {} : { problem }),
    ...(aborted === undefined ? {} : { aborted }),
    ...(draft.conflicts.length === 0
      ? {}
      : { conflicts: draft.conflicts.map(({ theirs }) => shownChange(theirs)) }),
  };
}

export function shownCurrent(
  { row, revision, content, release }: InForceDocument,
  notes: ReadonlyMap<string, ChangeNote>,
): CurrentDocument {
  return {
    release: row.release.toString(),
    revision: revision.toString(),
    format: row.format,
    content,
    extends: row.extends.map(formatRef),
    releasedAt: release?.createdAt ?? 0,
    releasedBy: release?.by ?? { kind: 'person', name: release?.author ?? '', verified: false },
    comment: release?.comment ?? '',
    lastChanges: Object.fromEntries([...notes].map(([path, { by, at }]) => [path, { by, at }])),
  };
}

/** The reason why a document cannot be released, with line and column. */
export function problemOf({
  format,
  content,
}: {
  readonly format: DocumentFormat;
  readonly content: string;
}): string | undefined {
  try {
    parseDocument(format, content);
    return undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return error.message;
    throw error;
  }
}

export function formatOf({ draft, current, declared }: StoredNamespace): DocumentFormat {
  return draft?.row.format ?? current?.row.format ?? declared?.format ?? 'yaml';
}
