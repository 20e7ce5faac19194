import { type TouchedKeys } from '../../auth/touched-keys.js';
import { asProtocolError, type Decoder, decodeRequest } from '../decode.js';
import { type Reply, type RequestCaller } from '../method.js';
import { type MethodDefinition } from '../method-definition.js';
import { unary } from '../unary.js';
import { CallerStore } from './caller-store.js';

/** Like writes, locks and elections are served only by voters whose data is sound, and need a leader. */
export const byVoters = { onLearner: false, inDoubt: false, needsLeader: true } as const;

/** Defines a unary method of the Lock or Election service by its decoded request. */
export function queueMethod<Request>(
  requests: Decoder<Request>,
  needed: (request: Request) => TouchedKeys,
  handle: (store: CallerStore, request: Request, context: RequestCaller, reply: Reply) => void,
): Omit<MethodDefinition, 'path' | 'json'> {
  return {
    ...byVoters,
    access: (bytes) => needed(decodeRequest(requests, bytes)),
    create(parts, quota, turns) {
      const store = new CallerStore(parts, quota, turns);
      return unary((bytes, reply, context) => handle(store, decodeRequest(requests, bytes), context, reply));
    },
  };
}

export function replyWith(reply: Reply, response: Promise<Uint8Array>): void {
  response.then(
    (message) => reply(undefined, message),
    (error: unknown) => reply(asProtocolError(error), undefined),
  );
}
