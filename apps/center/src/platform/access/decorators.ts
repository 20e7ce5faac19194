import { authorHeader, CenterError, parseAuthor } from '@conclave/center-api';
import { createParamDecorator, type ExecutionContext, SetMetadata } from '@nestjs/common';
import { type FastifyRequest } from 'fastify';
import { type Principal } from './principal.js';

/** A request with its caller, whom the guard sets. */
export interface AuthenticatedRequest extends FastifyRequest {
  principal?: Principal;
}

export const anonymousKey = 'conclave:anonymous';

/** The route works without a login. All others require one while authentication is enabled. */
export const Anonymous = (): MethodDecorator => SetMetadata(anonymousKey, true);

/** Names that users cannot choose, because programs of Conclave use them. */
const reserved = /^conclave\b/i;

function callerOf({ principal, headers }: AuthenticatedRequest, requiresAuthor: boolean): Principal {
  if (principal === undefined) throw new Error('an anonymous route has no principal');
  const header = headers[authorHeader];
  const author = typeof header === 'string' ? parseAuthor(header) : undefined;
  const isReserved = principal.user === undefined && author?.kind === 'person' && reserved.test(author.name);
  if (author !== undefined && !isReserved) return principal.withAuthor(author);
  if (principal.user !== undefined || !requiresAuthor) return principal;
  const message =
    author === undefined
      ? `the author is missing: set the header ${authorHeader} to 'person <name>' or 'program <name>', with the name percent-encoded`
      : `the author name '${author.name}' is reserved for Conclave; choose another one`;
  throw new CenterError({ code: 'invalid', message, field: authorHeader });
}

/** The principal of the request. */
export const Caller = createParamDecorator((_: unknown, context: ExecutionContext): Principal =>
  callerOf(context.switchToHttp().getRequest<AuthenticatedRequest>(), false),
);

/** The principal of a write. Without a login, the request must name its author. */
export const Author = createParamDecorator((_: unknown, context: ExecutionContext): Principal =>
  callerOf(context.switchToHttp().getRequest<AuthenticatedRequest>(), true),
);
