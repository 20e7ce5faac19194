import { type ProtocolError } from '@conclave/protocol';
import { type CommandKind } from '../checks/commands.js';
import { type Answer } from '../model/model.js';
import { type Horizon } from '../model/reading.js';
import { type Model } from '../model/model.js';

/** A request of a client: its bytes, and how its answer is checked. */
export interface Request {
  /** The path of the method. */
  readonly path: string;
  /** The metadata with which `conclave member add` lets a second voter join as a learner. */
  readonly allowsLearnerFirst?: boolean;
  readonly bytes: Uint8Array;
  readonly label: string;
  /** For commands: the kind and payload with which the request appears in the log. */
  readonly command: { readonly kind: CommandKind; readonly payload: Uint8Array } | undefined;
  /** For reads: true when one member may answer from its own state, which may lag behind. */
  readonly isLocal: boolean;
  /** For reads: true when the leader answers, and the member that was asked adds its own header. */
  readonly isOfLeader: boolean;
  /** For reads: computes the right answer after a given entry of the log. */
  readonly expected: ((model: Model, horizon: Horizon, index: number) => Answer) | undefined;
  /** For reads: the message, whose keys the user must be allowed to read. */
  readonly reads?: object;
  /** Decodes the response into a text and the revision of its header. */
  read(response: Uint8Array): { readonly revision: number; readonly text: string };
}

/** One call of a request. Times are in virtual milliseconds. */
export interface Invocation {
  readonly request: Request;
  /** The user who asks. */
  readonly user: string;
  readonly calledAt: number;
  /** When the call began, every entry up to this one had taken effect for some client. */
  readonly floor: number;
  /** For local reads: the last place that was read on this connection. */
  readonly localFloor: number;
  /** The index of the request's entry, once it is known. */
  index: number | undefined;
  /** The last applied entry when the member answered. */
  repliedAt: number;
}

/**
 * How a call ended. "Unknown" means that the answer was lost, or does not tell whether the request had its
 * effect.
 */
export type Outcome =
  | { readonly kind: 'ok'; readonly response: Uint8Array }
  | { readonly kind: 'refused'; readonly error: ProtocolError }
  | { readonly kind: 'unknown'; readonly reason: string };
