import { formatRef } from '@conclave/config-model';
import { type DocumentView } from '../model/document-view.js';
import {
  type DocumentLayers,
  documentsOf,
  extendedNames,
  inputsOf,
} from '../receiving/effective-document.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';

/** The newest inputs of a requested namespace, before they are applied. */
export interface Update {
  readonly tracked: TrackedNamespace;
  readonly parts: DocumentLayers;
  /** Undefined when the documents cannot be combined. */
  readonly view?: DocumentView | undefined;
  readonly refusal?: string | undefined;
}

export interface WholeReleaseContext {
  /** The namespaces that the application has requested. */
  readonly asked: () => readonly TrackedNamespace[];
  readonly find: (name: string) => TrackedNamespace | undefined;
  /** The reason why config classes reject a view; undefined when all accept it. */
  readonly classRejection: (name: string, view: DocumentView) => string | undefined;
}

/** A namespace whose releases after the revision `from`, up to `to`, are not applied. */
interface Gap {
  readonly name: string;
  readonly from: bigint;
  readonly to: bigint;
  readonly reason: string;
}

/**
 * Finds the updates that would apply only a part of a multi-namespace release, with the reason for each. A part
 * waits until the rejected namespace gets a valid release, or until it is released on its own.
 */
export function partialUpdates(
  updates: readonly Update[],
  context: WholeReleaseContext,
): ReadonlyMap<TrackedNamespace, string> {
  const held = new Map<TrackedNamespace, string>();
  if (updates.every(({ tracked, parts }) => groupedChanges(tracked, parts).length === 0)) return held;
  const rejections = new Map(
    updates.map(({ tracked, view, refusal }) => [
      tracked,
      refusal ?? (view && context.classRejection(tracked.name, view)),
    ]),
  );
  const gaps = context.asked().flatMap((tracked) => {
    const parts = updates.find((update) => update.tracked === tracked)?.parts ?? tracked.parts;
    const reason = rejections.has(tracked) ? rejections.get(tracked) : tracked.rejection?.message;
    return [...gapsOf(tracked, parts, reason), ...unreadable(tracked, parts, context)];
  });
  // A held update may contain a part of a second release, so this repeats until nothing is added.
  for (let count = -1; count !== held.size;) {
    count = held.size;
    for (const { tracked, parts } of updates.filter((update) => !held.has(update.tracked))) {
      const gap = gapIn(gaps, tracked, parts);
      if (gap === undefined) continue;
      held.set(tracked, rejections.get(tracked) ?? togetherWith(gap.name, gap.reason));
      gaps.push(...gapsOf(tracked, parts, gap.reason));
    }
  }
  return held;
}

/** The requested namespaces that have applied their part of the release that `rejected` keeps out. */
export function appliedParts(
  rejected: TrackedNamespace,
  asked: readonly TrackedNamespace[],
): readonly TrackedNamespace[] {
  const revisions = groupedChanges(rejected, rejected.parts).map(({ release }) => release.modRevision);
  return asked.filter(
    (other) =>
      other !== rejected &&
      !other.isRejected &&
      documentsOf(other.parts).some(({ release }) => revisions.includes(release.modRevision)),
  );
}

export function togetherWith(name: string, reason: string): string {
  return `it was released together with ${name}, which was rejected: ${reason}`;
}

function gapIn(gaps: readonly Gap[], tracked: TrackedNamespace, parts: DocumentLayers): Gap | undefined {
  const changes = groupedChanges(tracked, parts);
  return gaps.find(({ name, from, to }) =>
    changes.some(
      ({ release: { head, modRevision } }) =>
        from < modRevision && modRevision <= to && head.group.some((ref) => formatRef(ref) === name),
    ),
  );
}

function gapsOf(
  tracked: TrackedNamespace,
  parts: DocumentLayers | undefined,
  reason: string | undefined,
): Gap[] {
  if (reason === undefined) return [];
  return documentsOf(parts).map(({ name, release }) => ({
    name,
    from: runningRevision(tracked, name),
    to: release.modRevision,
    reason,
  }));
}

/** A release that cannot be parsed never becomes an input of a view. */
function unreadable(
  tracked: TrackedNamespace,
  parts: DocumentLayers | undefined,
  { find }: WholeReleaseContext,
): Gap[] {
  if (parts?.pinned !== undefined) return [];
  return [tracked.name, ...extendedNames(parts?.release)].flatMap((name) => {
    const live = find(name)?.live;
    if (live?.rejected === undefined) return [];
    return [
      { name, from: live.release?.modRevision ?? 0n, to: live.revision, reason: live.rejected.message },
    ];
  });
}

/** The documents that came with other namespaces, and that the application does not run yet. */
function groupedChanges(tracked: TrackedNamespace, parts: DocumentLayers | undefined) {
  return documentsOf(parts).filter(
    ({ name, release }) =>
      release.head.group.length > 1 && release.modRevision !== runningRevision(tracked, name),
  );
}

function runningRevision(tracked: TrackedNamespace, name: string): bigint {
  const running = documentsOf(inputsOf(tracked.running));
  return running.find((document) => document.name === name)?.release.modRevision ?? 0n;
}
