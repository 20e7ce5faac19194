/** Receives the ID and the row of a preflight check or probe. Resolves to the verdict, or to undefined. Never rejects. */
export type CheckHandler = (check: string, value: string) => Promise<string | undefined>;

/** A client in the command of `conclave run`, as the client that reports the instance sees it. */
export interface ReportMember {
  /** The row that it would write as an instance of its own. Undefined until it has sent one, and while it is missing. */
  readonly row: string | undefined;
  /** The last row before it, or the member that it replaces, disconnected. */
  readonly earlierRow: string | undefined;
  readonly request: CheckHandler;
}

export interface ReportMembers {
  /** Includes those that are missing and expected back. */
  readonly all: readonly ReportMember[];
  onChange(listener: () => void): void;
}

/** A member's connection to the client that reports the instance. */
export interface ReportLink {
  /** Differs between wrappers that validate differently. */
  readonly build: string;
  /** The namespaces that the wrapper passes on, as `app/namespace`. */
  readonly namespaces: readonly string[];
  /** Resolves after `start`, when the application has all its classes and health checks. */
  readonly started: Promise<void>;
  start(): void;
  send(row: string): void;
  serve(handler: CheckHandler): void;
  close(): void;
}
