import { authorHeader, CenterError, parseAuthor } from '@conclave/center-api';
import { type Actor } from '@conclave/config-model';
import { createParamDecorator, type ExecutionContext } from '@nestjs/common';
import { type ViewedRequest } from './needs.js';

/** Names that users cannot choose, because programs of Conclave use them. */
const reserved = /^conclave\b/i;

/**
 * The author of a request. A user who is logged in is the author. Otherwise the name comes from a header, and
 * nobody checks it, so it is marked as not verified.
 */
export const Author = createParamDecorator((_: unknown, context: ExecutionContext): Actor => {
  const { headers, viewer } = context.switchToHttp().getRequest<ViewedRequest>();
  const header = headers[authorHeader];
  const author = typeof header === 'string' ? parseAuthor(header) : undefined;
  if (viewer?.user !== undefined)
    return { kind: author?.kind ?? 'person', name: viewer.user, verified: true };
  if (author === undefined) {
    const message = `the author is missing: set the header ${authorHeader} to 'person <name>' or 'program <name>', with the name percent-encoded`;
    throw new CenterError({ code: 'invalid', message, field: authorHeader });
  }
  if (author.kind === 'person' && reserved.test(author.name)) {
    const message = `the author name '${author.name}' is reserved for Conclave; choose another one`;
    throw new CenterError({ code: 'invalid', message, field: authorHeader });
  }
  return { ...author, verified: false };
});
