import { sameValue } from '@conclave/config-model';
import { type DocumentView } from '../model/document-view.js';
import { documentsOf, extendedNames, inputsOf } from '../receiving/effective-document.js';

/** The paths that were added, changed or removed. */
export function changedPaths(before: DocumentView | undefined, after: DocumentView): readonly string[] {
  const paths: string[] = [];
  for (const [path, value] of after.values)
    if (!sameValue(before?.values.get(path) ?? null, value)) paths.push(path);
  for (const path of before?.values.keys() ?? []) if (!after.values.has(path)) paths.push(path);
  return paths;
}

/**
 * The namespaces whose documents differ between two views of `name`. A base that was added or removed is a change of
 * the namespace that extends it.
 */
export function changedDocuments(name: string, before: DocumentView, after: DocumentView): readonly string[] {
  const bases = (view: DocumentView): readonly string[] => extendedNames(inputsOf(view)?.release);
  const hashes = new Map(documentsOf(inputsOf(before)).map((each) => [each.name, each.release.head.sha256]));
  const changed = documentsOf(inputsOf(after))
    .filter((each) => each.release.head.sha256 !== hashes.get(each.name))
    .map((each) => each.name)
    .filter((each) => each === name || bases(before).includes(each));
  return bases(before).join() === bases(after).join() ? changed : [...new Set([name, ...changed])];
}
