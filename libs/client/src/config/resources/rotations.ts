import {
  leastReassuring,
  plainPath,
  type RotatedPath,
  rotatedDetailsMax,
  rotatedPathsMax,
} from '@conclave/config-model';
import { type DocumentView } from '../model/document-view.js';
import { documentsOf, inputsOf } from '../receiving/effective-document.js';
import { type ValueChange } from '../serving/outcomes.js';
import { replacedCredentials } from './credentials.js';
import { type Resources } from './resources.js';
import { type SecretCopies } from './secret-copies.js';

/** The last change of a path in this process. */
interface Change {
  readonly document: string;
  readonly release: bigint;
  readonly isSecret: boolean;
  /** False for a secret that the application does not read. It matters only while the application reads a copy. */
  readonly isUsed: boolean;
  /** The credentials of the replaced secret. They never leave the process. */
  readonly replaced: readonly string[];
  /** Set for a change by a gray release, which an abort undoes. */
  readonly gray?: { readonly before: Change | undefined };
}

type Use = Pick<RotatedPath, 'state' | 'copies' | 'missing' | 'errorCodes' | 'isTested'>;

/**
 * Remembers which credentials this process has seen replaced, so that its report can say whether it still uses the
 * earlier ones. A path without an entry has had only its current value here, or is not read.
 */
export class Rotations {
  /** By requested namespace and path, oldest first. */
  private readonly changes = new Map<string, Map<string, Change>>();

  constructor(
    private readonly resources: Pick<
      Resources,
      'stateOf' | 'doubtOf' | 'isTested' | 'statesWith' | 'areTogether'
    >,
    private readonly copies: SecretCopies,
  ) {}

  record({ name, before, after, documents, paths, isUsed }: ValueChange): void {
    const known = this.changes.get(name) ?? new Map<string, Change>();
    this.changes.set(name, known);
    for (const escaped of paths) {
      const path = plainPath(escaped);
      const origins = [after, before].map(({ origins }) => origins.get(escaped));
      const isSecret = origins.some((origin) => origin?.secret === true);
      const hasResource = this.resources.stateOf(name, path) !== undefined;
      if (!hasResource && isUsed(escaped)) this.copies.keepEarlier(name, before, escaped);
      if (!isSecret && !hasResource) continue;
      const sources = origins.map((origin) => origin?.namespace);
      const document = sources.find((each) => each !== undefined && documents.includes(each)) ?? name;
      const replaced = isSecret
        ? replacedCredentials(before.values.get(escaped), after.values.get(escaped))
        : [];
      const change = { document, isSecret, replaced, isUsed: !isSecret || isUsed(escaped) };
      const next = changeAfter(known.get(path), after, change);
      known.delete(path);
      if (next !== undefined) known.set(path, next);
    }
    if (known.size <= rotatedPathsMax) return;
    // Secrets that are not read must not displace the others.
    const byImportance = [...known].sort(([, a], [, b]) => Number(a.isUsed) - Number(b.isUsed));
    for (const [path] of byImportance.slice(0, -rotatedPathsMax)) known.delete(path);
  }

  /** A restart has ended everything that used earlier values. The new process can still read a copy. */
  clear(): void {
    this.copies.forgetEarlier();
    for (const known of this.changes.values())
      for (const [path, change] of known) known.set(path, { ...settled(change), isUsed: false });
  }

  /** @param document the requested namespace `name`, or one of its bases. */
  of(name: string, document: string): readonly RotatedPath[] {
    const changes = [...(this.changes.get(name) ?? [])].filter(([, each]) => each.document === document);
    const uses = changes.map(([path, change]) => ({ path, change, ...this.usesOf(name, path, change) }));
    return uses.flatMap(({ path, change: { release, isSecret, isUsed }, byPath }) => {
      // A user name must not count as revocable while its password does not.
      const login = uses.filter(
        (other) =>
          other.path === path ||
          (other.change.release === release && this.resources.areTogether(name, path, other.path)),
      );
      const use = leastReassuring([byPath, ...login.flatMap(({ byValue }) => byValue)])!;
      if (!isUsed && use.state === 'closed') return [];
      return { path, release: release.toString(), ...use, ...(isSecret && { isSecret }) };
    });
  }

  private usesOf(name: string, path: string, change: Change): { byPath: Use; byValue: readonly Use[] } {
    const state = change.isUsed ? (this.resources.stateOf(name, path) ?? 'no-resource') : 'closed';
    const { missing, errorCodes } = this.resources.doubtOf(name, path);
    const isTested = this.resources.isTested(name, path);
    const byPath: Use = {
      state,
      ...(state === 'unverified' && missing.length > 0 && { missing: missing.slice(0, rotatedDetailsMax) }),
      ...(state === 'unverified' &&
        errorCodes.length > 0 && { errorCodes: errorCodes.slice(0, rotatedDetailsMax) }),
      ...(state === 'closed' && isTested && { isTested }),
    };
    if (state === 'no-resource') return { byPath, byValue: [] };
    const copies = this.copies.find(change.replaced).slice(0, rotatedDetailsMax);
    const byValue = this.resources.statesWith(change.replaced).map((each): Use => ({ state: each }));
    if (copies.length > 0) byValue.push({ state: 'copied', copies });
    if (change.isSecret && change.isUsed && !isTested) byValue.push({ state: 'untested' });
    return { byPath, byValue };
  }
}

function changeAfter(
  last: Change | undefined,
  view: DocumentView,
  change: Omit<Change, 'release' | 'gray'>,
): Change | undefined {
  const loaded = documentsOf(inputsOf(view)).find(({ name }) => name === change.document)?.release;
  const release = loaded?.head.release ?? 0n;
  // A gray release has the number that a promotion gives it, so a lower one means that it was aborted.
  const wasGray = last?.gray !== undefined && last.document === change.document;
  const isUndone = wasGray && release < last.release;
  const current = isUndone ? last.gray.before : last;
  // With the same number, the gray release was never current, so this one replaces the value before it.
  const replaced = wasGray && release === last.release ? last.replaced : change.replaced;
  if (loaded?.gray !== undefined)
    return { ...change, replaced, release, gray: { before: current && settled(current) } };
  return isUndone ? current : { ...change, replaced, release };
}

function settled({ document, release, isSecret, isUsed, replaced }: Change): Change {
  return { document, release, isSecret, isUsed, replaced };
}
