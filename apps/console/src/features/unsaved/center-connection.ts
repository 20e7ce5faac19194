import {
  CenterError,
  type DraftDocument,
  type NamespaceName,
  type NamespaceState,
} from '@conclave/center-api';
import { center, queries, read } from '../../data/center.js';
import { browserClock } from '../../data/browser-clock.js';
import { readAnew } from '../../data/freshness.js';
import { withDraft } from '../../data/saved-draft.js';
import { editWithCondition } from './conditional-edit.js';
import { type DraftConnection } from './draft-connection.js';

/** Connects an editor to the config center, and to the queries of the pages. */
export function connectionTo(name: NamespaceName): DraftConnection {
  const { queryKey } = read.namespace(name);
  const cached = (): NamespaceState | undefined => queries.getQueryData(queryKey);
  const reload = (): void => void queries.invalidateQueries({ queryKey, exact: true });

  /** Shows a saved draft without waiting for its live event, which reloads the other queries. */
  function show(draft: DraftDocument): void {
    const { isInvalidated, fetchStatus } = queries.getQueryState(queryKey) ?? {};
    queries.setQueryData(queryKey, (state) => state && withDraft(state, draft));
    // Setting the data also marks it as current, although it may have missed another change.
    if (isInvalidated === true && fetchStatus === 'idle') reload();
    // The review finds its drafts in this list, and may open before the event arrives.
    void queries.invalidateQueries({ queryKey: read.namespaces(name.env, name.app).queryKey });
  }

  async function write(request: Promise<DraftDocument>): Promise<DraftDocument> {
    try {
      const draft = await request;
      show(draft);
      return draft;
    } catch (error) {
      // The page must show the other user's value, or that the namespace is gone.
      if (error instanceof CenterError && (error.reason === 'value-changed' || error.code === 'not-found'))
        reload();
      throw error;
    }
  }

  return {
    clock: browserClock,
    cached,
    read: () => queries.fetchQuery({ ...read.namespace(name), ...readAnew, retry: false }),
    edit: (edit) => write(editWithCondition(center(), name, edit)),
    save: (draft) => write(center().saveDraft(name, draft)),
  };
}
