import { type AbortedChanges, wholeDocument } from '@conclave/config-model';

/** Returns a test for the changed paths that an aborted rollout has returned to a draft. */
export function isAbortedAt({ paths }: AbortedChanges): (path: string) => boolean {
  const aborted = new Set(paths);
  return (path) => aborted.has(wholeDocument) || aborted.has(path);
}
