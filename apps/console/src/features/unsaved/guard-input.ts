import { queries, read } from '../../data/center.js';
import { discardUnsavedInput, hasUnsavedInput } from './unsaved-drafts.js';

/** Makes the browser ask before it drops input, and keeps one user's input from the next user of this tab. */
export function guardUnsavedInput(): void {
  window.addEventListener('beforeunload', (event) => {
    if (hasUnsavedInput() || queries.isMutating() > 0) event.preventDefault();
  });
  let owner: string | undefined;
  const { queryKey } = read.session();
  queries.getQueryCache().subscribe(({ query }) => {
    if (query.queryKey[0] !== queryKey[0]) return;
    // Input survives an expired session, until another user logs in.
    const user = queries.getQueryData(queryKey)?.user ?? owner;
    if (owner !== undefined && user !== owner) discardUnsavedInput();
    owner = user;
  });
}
