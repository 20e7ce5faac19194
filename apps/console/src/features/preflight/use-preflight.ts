import {
  allows,
  CenterError,
  type DraftToRelease,
  type NamespaceState,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { formatRef, plainPath } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { useRequestRole } from '../../data/approval-queries.js';
import { center, read } from '../../data/center.js';
import { type DryRun, useDryRun } from './use-dry-run.js';
import './preflight.css';

/** The dry run of a release or rollback, which includes preflight. */
export type PreflightQuery = DryRun<ReleaseOutcome> & {
  /** Repeats it once, and lets instances try their resources. */
  readonly connect?: () => void;
};

/** The drafts exactly as a page shows them. If anything has changed since, nothing is released or tried. */
export function documentsOf(states: readonly NamespaceState[]): readonly DraftToRelease[] {
  return states.map(({ app, namespace, draft, current }) => ({
    app,
    namespace,
    seenDraft: draft?.revision ?? '0',
    seenCurrent: current?.revision ?? '0',
  }));
}

export function hasAborted(states: readonly NamespaceState[]): boolean {
  return states.some(({ draft }) => draft?.aborted !== undefined);
}

/**
 * Runs a dry run of the drafts, and again when a draft changes. It stays idle for users who can neither release nor
 * request approval, and for drafts that cannot be released.
 */
export function usePreflight(
  env: string,
  states: readonly NamespaceState[],
  { isWanted = true, includeAborted }: { readonly isWanted?: boolean; readonly includeAborted: boolean },
): PreflightQuery {
  const role = useRequestRole(env);
  const { data: { grants = [] } = {} } = useQuery(read.session());
  const isReleasable = states.every(
    ({ app, namespace, draft }) =>
      draft !== null &&
      (draft.conflicts ?? []).length === 0 &&
      draft.problem === undefined &&
      allows(grants, role, { env, app, namespace }),
  );
  const drafts = {
    env,
    documents: documentsOf(states),
    includeAborted: includeAborted && hasAborted(states),
  };
  // The release itself reports missing keys, and asks for a reason then.
  const request = { ...drafts, dryRun: true, skipUnchanged: true, allowMissingKeys: 'dry run' };
  const query = useDryRun((preflight) => center().release({ ...request, preflight }), {
    queryKey: ['preflight', drafts],
    enabled: isWanted && states.length > 0 && isReleasable,
  });
  return { ...query, connect: () => query.repeat({ connect: true }) };
}

/** The new violations of a draft that begin with a path, as validators' messages usually do. */
export function useViolationsAt(env: string, state: NamespaceState): (path: string) => readonly string[] {
  const { data: progress = [] } = useQuery(read.progress(env, state.app));
  const running = progress.find(({ namespace }) => namespace === state.namespace);
  const isRead = running !== undefined && running.applied + running.pending + running.rejected > 0;
  // The draft of a public namespace reaches other apps only from the release page.
  const { data } = usePreflight(env, [state], { isWanted: isRead && !state.isPublic, includeAborted: true });
  const messages = (data?.preflight?.groups ?? [])
    .flatMap(({ violations }) => violations)
    .filter(({ isNew, namespace = formatRef(state) }) => isNew && namespace === formatRef(state))
    .map(({ message }) => message);
  return (path) => {
    const name = plainPath(path);
    const own = messages.filter((text) => text.startsWith(name) && /[\s:[]/.test(text.charAt(name.length)));
    return [...new Set(own)];
  };
}

export function isPreflightFailure(error: unknown): boolean {
  return error instanceof CenterError && error.reason?.startsWith('preflight-') === true;
}
