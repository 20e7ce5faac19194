import { allows, CenterError, type NamespaceState, type Preflight } from '@conclave/center-api';
import { formatRef, plainPath } from '@conclave/config-model';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { center, read } from '../center.js';
import './preflight.css';

export type PreflightQuery = UseQueryResult<Preflight | null>;

/**
 * Checks the drafts on running instances, and again when a draft changes. It stays idle without the role releaser,
 * and for drafts that cannot be released.
 */
export function usePreflight(
  env: string,
  states: readonly NamespaceState[],
  isWanted: boolean,
): PreflightQuery {
  const { data: { grants = [] } = {} } = useQuery(read.session());
  const isReleasable = states.every(
    ({ app, namespace, draft }) =>
      draft !== null &&
      (draft.conflicts ?? []).length === 0 &&
      draft.problem === undefined &&
      allows(grants, 'releaser', { env, app, namespace }),
  );
  const documents = states.map(({ app, namespace }) => ({ app, namespace }));
  const revisions = states.map(({ draft, current }) => [draft?.revision, current?.revision]);
  return useQuery({
    queryKey: ['preflight', env, documents, revisions],
    queryFn: async () => {
      const request = { env, documents, dryRun: true, skipUnchanged: true, preflight: { block: true } };
      // The release itself reports missing keys, and asks for a reason then.
      return (await center().release({ ...request, allowMissingKeys: 'dry run' })).preflight ?? null;
    },
    enabled: isWanted && states.length > 0 && isReleasable,
    retry: false,
    // Instances come and go, so a result counts only while its page is open.
    gcTime: 0,
  });
}

/** The new violations of a draft that begin with a path, as validators' messages usually do. */
export function useViolationsAt(env: string, state: NamespaceState): (path: string) => readonly string[] {
  const { data: progress = [] } = useQuery(read.progress(env, state.app));
  const running = progress.find(({ namespace }) => namespace === state.namespace);
  const isRead = running !== undefined && running.applied + running.pending + running.rejected > 0;
  // The draft of a public namespace reaches other apps only from the release page.
  const { data } = usePreflight(env, [state], isRead && !state.isPublic);
  const messages = (data?.groups ?? [])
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
