import { type DocumentView } from '../model/document-view.js';
import {
  changedSince,
  type DocumentLayers,
  documentsOf,
  extendedNames,
  inputsOf,
  isPartOf,
  revisionIn,
  viewOf,
} from '../receiving/effective-document.js';
import { type TrackedNamespace } from '../receiving/tracked-namespace.js';
import { namespacesOf, reasonsOf, type RequestedNamespace, type Update } from './admission-state.js';
import { convert } from './evaluation.js';

type Document = DocumentLayers['below'][number];

export interface WholeReleaseContext {
  readonly find: (name: string) => TrackedNamespace | undefined;
  /** The view to use when the first one is rejected. */
  readonly fallback: (namespace: RequestedNamespace) => DocumentView | undefined;
}

interface Reason {
  readonly message: string;
  /** The namespaces whose values the message can quote. */
  readonly quoted: readonly string[];
}

/** A namespace whose releases after the revision `from`, up to `to`, are not applied. */
interface Gap {
  readonly name: string;
  readonly from: bigint;
  readonly to: bigint;
  readonly reason: Reason;
  /** False for a base that only waits, because its dependent is rejected for its own values. */
  readonly isCause: boolean;
}

/**
 * Holds back the updates that would apply a release to only a part of the process: a release of several namespaces, or
 * of a base with several readers. A part waits until the rejected namespace gets a valid release, or until it is
 * released on its own.
 */
export function wholeReleases(
  updates: readonly Update[],
  asked: readonly RequestedNamespace[],
  { find, fallback }: WholeReleaseContext,
): readonly Update[] {
  const isGrouped = ({ parts }: Update): boolean =>
    documentsOf(parts).some(({ release }) => release.head.group.length > 1);
  if (
    !updates.some(isGrouped) &&
    (asked.length === 1 || asked.every(({ watch }) => watch.bases.length === 0))
  )
    return updates;
  const rejections = new Map(
    updates.map(({ namespace, parts, view, rejectionReason, alsoQuoted = [] }) => [
      namespace,
      reasonOf(view ? classRejectionOf(namespace, view) : rejectionReason, [
        ...namespacesOf(parts),
        ...alsoQuoted,
      ]),
    ]),
  );
  const gaps = asked.flatMap((namespace) => {
    const parts = updates.find((update) => update.namespace === namespace)?.parts ?? namespace.decided;
    const reason = rejections.has(namespace)
      ? rejections.get(namespace)
      : reasonOf(namespace.rejection?.message, namespace.quoted);
    return [...gapsOf(namespace, parts, reason), ...unreadable(namespace, parts, find)];
  });
  const held = new Map<RequestedNamespace, Reason>();
  // A held update may contain a part of a second release, so this repeats until nothing is added.
  for (let count = -1; count !== held.size;) {
    count = held.size;
    for (const { namespace, parts } of updates.filter((update) => !held.has(update.namespace))) {
      const own = rejections.get(namespace);
      const gap = gapIn(gaps, changedSince(namespace.running, parts), own === undefined);
      if (gap === undefined) continue;
      held.set(namespace, own ?? heldBy(gap, parts));
      gaps.push(...gapsOf(namespace, parts, gap.reason));
    }
  }
  return updates.map((update) => {
    const { namespace, parts } = update;
    // A first view can wait only on a fallback that has other releases.
    const reason = held.get(namespace);
    const isHeld =
      reason !== undefined && (namespace.view !== undefined || differs(fallback(namespace), parts));
    return isHeld ? { namespace, parts, rejectionReason: reason.message, alsoQuoted: reason.quoted } : update;
  });
}

/** The requested namespaces that run a part of the releases that `rejected` has and `kept` lacks. */
export function appliedParts(
  { namespace: rejected, parts }: Pick<Update, 'namespace' | 'parts'>,
  kept: DocumentView,
  asked: readonly RequestedNamespace[],
): readonly RequestedNamespace[] {
  const missed = changedSince(kept, parts);
  const isMissed = ({ name, release: { modRevision } }: Document): boolean =>
    missed.some(
      (other) => other.release.modRevision === modRevision && (other.name === name || isPartOf(other, name)),
    );
  return asked.filter((other) => other !== rejected && documentsOf(inputsOf(other.accepted)).some(isMissed));
}

/** True if a fallback exists, and lacks one of these documents. */
export function differs(fallback: DocumentView | undefined, parts: DocumentLayers | undefined): boolean {
  return fallback !== undefined && changedSince(fallback, parts).length > 0;
}

export function togetherWith(name: string, reason: string, parts: DocumentLayers): string {
  const isGrouped = documentsOf(parts).some((document) => isPartOf(document, name));
  return `it ${isGrouped ? 'was released together' : 'shares a release'} with ${name}, which was rejected: ${reason}`;
}

function heldBy({ name, reason }: Gap, parts: DocumentLayers): Reason {
  return { message: togetherWith(name, reason.message, parts), quoted: [name, ...reason.quoted] };
}

function reasonOf(message: string | undefined, quoted: readonly string[]): Reason | undefined {
  return message === undefined ? undefined : { message, quoted };
}

function classRejectionOf(namespace: RequestedNamespace, view: DocumentView): string | undefined {
  return reasonsOf(convert(namespace, () => view).classRejections) || undefined;
}

/** @param isValid true if the namespace accepts its own update. Otherwise its readers may see what they reject. */
function gapIn(gaps: readonly Gap[], changes: readonly Document[], isValid: boolean): Gap | undefined {
  return gaps.find(({ name, from, to, isCause }) =>
    changes.some(
      (change) =>
        from < change.release.modRevision &&
        change.release.modRevision <= to &&
        (isPartOf(change, name) || (isValid && isCause && change.name === name)),
    ),
  );
}

function gapsOf(
  namespace: RequestedNamespace,
  parts: DocumentLayers | undefined,
  reason: Reason | undefined,
): Gap[] {
  if (reason === undefined || parts === undefined) return [];
  const { running } = namespace;
  const kept = parts.below.length === 0 ? undefined : inputsOf(running);
  const onNewBases = kept && viewOf({ ...kept, below: parts.below });
  const rejectsBases = onNewBases !== undefined && classRejectionOf(namespace, onNewBases) !== undefined;
  return documentsOf(parts).map(({ name, release }) => ({
    name,
    // When a gray release ends, the running document is newer than the rejected one.
    from:
      revisionIn(running, name) > release.modRevision ? release.modRevision - 1n : revisionIn(running, name),
    to: release.modRevision,
    reason,
    isCause: name === namespace.name || rejectsBases,
  }));
}

/** A release that cannot be parsed never becomes an input of a view. */
function unreadable(
  namespace: RequestedNamespace,
  parts: DocumentLayers | undefined,
  find: WholeReleaseContext['find'],
): Gap[] {
  if (parts?.pinned !== undefined) return [];
  return [namespace.name, ...extendedNames(parts?.release)].flatMap((name) => {
    if (parts?.pinnedBases.has(name) === true) return [];
    const { rejected, release, revision: to = 0n } = find(name)?.live ?? {};
    const reason = reasonOf(rejected?.message, [name]);
    return reason ? { name, from: release?.modRevision ?? 0n, to, reason, isCause: true } : [];
  });
}
