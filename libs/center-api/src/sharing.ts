/** What the owner of a private namespace decided about another app's links to it. */
export type LinkDecision = 'approved' | 'rejected';
