import { type DocumentView, type NamespaceStatus } from '../model/document-view.js';

export function sameViews(
  a: ReadonlyMap<string, DocumentView>,
  b: ReadonlyMap<string, DocumentView>,
): boolean {
  return a.size === b.size && [...a].every(([name, view]) => b.get(name) === view);
}

export function sameStatuses(
  a: ReadonlyMap<string, NamespaceStatus>,
  b: ReadonlyMap<string, NamespaceStatus>,
): boolean {
  return a.size === b.size && [...a].every(([name, status]) => sameStatus(status, b.get(name)));
}

function sameStatus(a: NamespaceStatus, b: NamespaceStatus | undefined): boolean {
  return (
    a.release === b?.release &&
    a.state === b.state &&
    a.error === b.error &&
    a.failure === b.failure &&
    a.freshness.kind === b.freshness.kind
  );
}
