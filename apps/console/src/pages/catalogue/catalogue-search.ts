/** The query parameters of the catalogue. */
export interface CatalogueSearch {
  readonly filter?: string;
  /** The form that is open on the page: for a new app, or for the import of an archive. */
  readonly open?: 'new' | 'import';
}

export function catalogueSearch({ filter, open }: Record<string, unknown>): CatalogueSearch {
  return {
    ...(filter === undefined || filter === '' ? {} : { filter: String(filter as string) }),
    ...(open === 'new' || open === 'import' ? { open } : {}),
  };
}
