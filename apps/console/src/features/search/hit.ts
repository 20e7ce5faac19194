/**
 * The groups of results, in order. Groups that the console knows itself come first, so that no line moves
 * when the center answers.
 */
export const groups = [
  'app',
  'namespace',
  'page',
  'action',
  'value',
  'inherited',
  'draft',
  'release',
  'instance',
  'locks',
  'elections',
  'jobs',
] as const;
export type Group = (typeof groups)[number];

/** One line of the results. */
export interface Hit {
  /** The id stays the same in later answers, so that the selected line stays selected. */
  readonly id: string;
  readonly group: Group;
  readonly title: string;
  /** The place of the result, such as its app. */
  readonly place?: string;
  /** A value, comment or description, shown beside the title. */
  readonly text?: string;
  /** Why the user's roles do not allow this result. It is then listed, but cannot be opened. */
  readonly denial?: string | undefined;
  /** The address to open, or the action to start, on Enter or a click. */
  readonly go: string | (() => void);
  /** Set for the line that ends a cut group. It is no result, and keeps the dialog open. */
  readonly isMore?: true;
}
