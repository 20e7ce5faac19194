import { plainPath, type RotatedPath, rotatedPathsMax } from '@conclave/config-model';
import { type DocumentView } from '../model/document-view.js';
import { documentsOf, inputsOf } from '../receiving/effective-document.js';
import { type ValueChange } from '../serving/outcomes.js';
import { type Resources } from './resources.js';

/** The last change of a path in this process. */
interface Change {
  readonly document: string;
  readonly release: bigint;
  readonly isSecret: boolean;
  /** Set for a change by a gray release, which an abort undoes. */
  readonly gray?: { readonly before: Change | undefined };
}

/**
 * Remembers which credentials this process has seen replaced, so that its report can say whether it still uses the
 * earlier ones. A path without an entry has had only its current value here, or is not read.
 */
export class Rotations {
  /** By requested namespace and path, oldest first. */
  private readonly changes = new Map<string, Map<string, Change>>();

  constructor(private readonly resources: Pick<Resources, 'stateOf'>) {}

  record({ name, before, after, documents, paths, isUsed }: ValueChange): void {
    const known = this.changes.get(name) ?? new Map<string, Change>();
    this.changes.set(name, known);
    for (const escaped of paths) {
      const path = plainPath(escaped);
      const origins = [after, before].map(({ origins }) => origins.get(escaped));
      const isSecret = origins.some((origin) => origin?.secret === true);
      if (isSecret ? !isUsed(escaped) : this.resources.stateOf(name, path) === undefined) continue;
      const sources = origins.map((origin) => origin?.namespace);
      const document = sources.find((each) => each !== undefined && documents.includes(each)) ?? name;
      const next = changeAfter(known.get(path), after, { document, isSecret });
      known.delete(path);
      if (next !== undefined) known.set(path, next);
    }
    for (const path of [...known.keys()].slice(0, -rotatedPathsMax)) known.delete(path);
  }

  /** A restart has ended everything that used earlier values. */
  clear(): void {
    this.changes.clear();
  }

  /** @param document the requested namespace `name`, or one of its bases. */
  of(name: string, document: string): readonly RotatedPath[] {
    return [...(this.changes.get(name) ?? [])]
      .filter(([, change]) => change.document === document)
      .map(([path, { release, isSecret }]) => ({
        path,
        release: release.toString(),
        state: this.resources.stateOf(name, path) ?? 'no-resource',
        ...(isSecret && { isSecret }),
      }));
  }
}

function changeAfter(
  last: Change | undefined,
  view: DocumentView,
  change: Pick<Change, 'document' | 'isSecret'>,
): Change | undefined {
  const loaded = documentsOf(inputsOf(view)).find(({ name }) => name === change.document)?.release;
  const release = loaded?.head.release ?? 0n;
  // A gray release has the number that a promotion gives it, so a lower one means that it was aborted.
  const isUndone = last?.gray !== undefined && release < last.release && last.document === change.document;
  const current = isUndone ? last.gray.before : last;
  if (loaded?.gray !== undefined)
    return { ...change, release, gray: { before: current && settled(current) } };
  return isUndone ? current : { ...change, release };
}

function settled({ document, release, isSecret }: Change): Change {
  return { document, release, isSecret };
}
