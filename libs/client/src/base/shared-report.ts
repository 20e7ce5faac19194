/** Receives the ID and the row of a preflight check or probe. Resolves to the verdict, or to undefined to stay silent. */
export type CheckHandler = (check: string, value: string) => Promise<string | undefined>;

/** A client in the command of `conclave run`, as the client that reports the instance sees it. */
export interface ReportMember {
  /** The row that it would write as an instance of its own. */
  readonly row: string | undefined;
  readonly request: CheckHandler;
}

export interface ReportMembers {
  readonly all: readonly ReportMember[];
  onChange(listener: () => void): void;
}

/** A member's connection to the client that reports the instance. */
export interface ReportLink {
  /** Differs between wrappers that validate differently. */
  readonly build: string;
  /** The namespaces that the wrapper passes on, as `app/namespace`. */
  readonly namespaces: readonly string[];
  send(row: string): void;
  serve(handler: CheckHandler): void;
  close(): void;
}
