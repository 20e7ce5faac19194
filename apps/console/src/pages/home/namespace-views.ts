/** The tabs of a namespace's page, as its URL names them. */
export const namespaceViews = ['table', 'text', 'history', 'compare', 'settings'] as const;
export type NamespaceView = (typeof namespaceViews)[number];
