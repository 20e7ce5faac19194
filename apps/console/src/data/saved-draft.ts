import { type DraftDocument, type NamespaceState } from '@conclave/center-api';

/** A namespace with the draft that a write has returned, unless it already has a later draft or release. */
export function withDraft(state: NamespaceState, { encrypted: _, ...draft }: DraftDocument): NamespaceState {
  const hasNewer = [state.draft, state.current].some(
    (document) => document !== null && BigInt(document.revision) >= BigInt(draft.revision),
  );
  return hasNewer ? state : { ...state, format: draft.format, draft };
}

/** Reloads a namespace. The response can be older than a draft that this tab saves meanwhile, and must not replace it. */
export async function reloadNamespace(
  cached: () => NamespaceState | undefined,
  load: (known: NamespaceState | undefined) => Promise<NamespaceState>,
): Promise<NamespaceState> {
  const known = cached();
  const loaded = await load(known);
  const draft = cached()?.draft;
  return draft && draft.revision !== known?.draft?.revision ? withDraft(loaded, draft) : loaded;
}
