/** How releases become the variables of this process. */
export interface VariableSource {
  /** As `app/namespace`. Earlier ones take precedence. */
  readonly namespaces: readonly string[];
  readonly variableOf: (path: string) => string;
  readonly permits: (variable: string) => boolean;
  /** True when the variable's own value takes precedence over the release. */
  readonly isOverridden: (variable: string) => boolean;
}

/** The live variables of a client, and the releases that they come from. */
export interface LiveSource extends VariableSource {
  readonly names: readonly string[];
  /** True for a path whose variable is one of them. */
  readonly isLive: (path: string) => boolean;
}
