import { type NamespaceState, type Reach } from '@conclave/center-api';
import { useQueries } from '@tanstack/react-query';
import { read } from '../../data/center.js';
import { type PreflightQuery } from '../../features/preflight/use-preflight.js';

/** The reach according to the dry run. Until it responds, and for users who cannot run it, that of the widest draft. */
export function useReach(states: readonly NamespaceState[], { data }: PreflightQuery): Reach | undefined {
  const drafts = useQueries({
    queries: states.map((state) => ({ ...read.effectiveDraft(state), enabled: data === undefined })),
  });
  if (data !== undefined) return data.reach;
  return drafts.flatMap((each) => each.data?.reach ?? []).sort((a, b) => b.apps - a.apps)[0];
}
