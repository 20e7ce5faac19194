/** The kinds of errors, as a closed set. Callers switch on the code, never on the message. */
export type ConfigModelErrorCode =
  | 'invalid-name'
  | 'invalid-key'
  | 'invalid-row'
  /** The data was written by a newer version of the program. The remedy is an upgrade. */
  | 'newer-format'
  | 'invalid-document'
  | 'invalid-overlay'
  | 'invalid-rule'
  | 'invalid-url'
  /** A sealed value cannot be opened. */
  | 'invalid-secret';

/** A position in a document. Line and column count from 1; columns are UTF-16 units. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

/**
 * A name, key, row, document or rule is invalid. The message says what is wrong, where, and what is allowed.
 */
export class ConfigModelError extends Error {
  override readonly name = 'ConfigModelError';

  constructor(
    readonly code: ConfigModelErrorCode,
    message: string,
    /** The position in the document, for `invalid-document`. */
    readonly position?: Position,
  ) {
    super(position === undefined ? message : `line ${position.line}, column ${position.column}: ${message}`);
  }
}

/** Quotes a path or key for a message, shortened so that a huge one does not bury the explanation. */
export function quoted(text: string): string {
  return `'${text.length > 120 ? `${text.slice(0, 120)}…` : text}'`;
}
