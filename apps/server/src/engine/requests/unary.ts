import { type CommandKind } from '../apply/command.js';
import { nobody } from '../auth/caller.js';
import { asProtocolError } from './decode.js';
import { type Reply, type RequestCaller, type UnaryMethod } from './method.js';
import { type MemberComponents } from './member-components.js';

/** Makes a unary method from a function that may throw a ProtocolError before it replies. */
export function unary(
  handle: (request: Uint8Array, reply: Reply, context: RequestCaller) => void,
  traits: Pick<UnaryMethod, 'readsAtOnce'> = {},
): UnaryMethod {
  return {
    kind: 'unary',
    ...traits,
    call(request, context, reply) {
      try {
        handle(request, reply, context);
      } catch (error) {
        reply(asProtocolError(error), undefined);
      }
    },
  };
}

/** Proposes a command in the name of the caller, and answers with its result behind a header. */
export function proposeAndReply(
  parts: MemberComponents,
  context: RequestCaller,
  kind: CommandKind,
  payload: Uint8Array,
  reply: Reply,
): void {
  context.wasPassedOn = true;
  parts.replica.propose(context.caller ?? nobody, kind, payload, (error, result) => {
    if (error !== undefined || result === undefined) return reply(error, undefined);
    reply(undefined, parts.header.before(result.revision, result.body));
  });
}

/** Answers with a header and the body. @param body May throw a ProtocolError. */
export function answer({ header, store }: MemberComponents, reply: Reply, body: () => Uint8Array): void {
  try {
    reply(undefined, header.response(store.currentRevision, body()));
  } catch (error) {
    reply(asProtocolError(error), undefined);
  }
}

/** Answers when this member knows everything that was committed before. */
export function answerLinearizably(parts: MemberComponents, reply: Reply, body: () => Uint8Array): void {
  parts.replica.linearizable((error) => {
    if (error === undefined) answer(parts, reply, body);
    else reply(error, undefined);
  });
}
