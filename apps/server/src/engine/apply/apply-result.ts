import { type Pieces, type ProtocolError } from '@conclave/protocol';

/**
 * The result of applying one command. It depends only on the state, the entry and the cluster version, so it
 * is the same on every member. Response headers differ between members, so a result holds the response
 * message without its header.
 */
export interface ApplyResult {
  /** Set when the command was refused. It has then changed nothing. */
  readonly error: ProtocolError | undefined;
  /** The revision of the store, for the response header. */
  readonly revision: number;
  /** The encoded fields of the response message after its header. Empty for an error. */
  readonly body: Pieces;
}

export const emptyBody = new Uint8Array(0);
