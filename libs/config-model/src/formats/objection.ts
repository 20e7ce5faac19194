import { ConfigModelError, type Position } from '../error.js';
import { LimitError } from '../limits.js';

/** A part of a document that is refused today, but was accepted by earlier versions. */
export interface DocumentWarning {
  readonly message: string;
  readonly position: Position;
}

/**
 * Called for such a part. Writers of a document get an error; readers of a released one get a corrected
 * value.
 *
 * @param limit the kind of limit that the part exceeds, if that is the reason.
 */
export type Objection = (warning: DocumentWarning, limit?: 'depth' | 'expansion') => void;

/** The objection for writers of a document. @throws ConfigModelError `invalid-document`. */
export const refuse: Objection = ({ message, position }, limit) => {
  if (limit !== undefined) throw new LimitError(message, position);
  throw new ConfigModelError('invalid-document', message, position);
};

/** Receives the position of the member `name` of an object. */
export type MemberNotes = (object: object, name: string, place: () => Position) => void;
