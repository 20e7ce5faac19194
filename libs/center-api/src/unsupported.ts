import { type Failure } from './failure.js';

/** The next step whenever a config center lacks something that this client needs. */
export const upgradeAdvice = 'upgrade the center if it is older than this client';

/**
 * Rewrites the failure with which a config center rejects a route or a field that it does not know. The center does
 * that before it runs the request. Any other failure is returned as it is.
 *
 * @param path the part of the request's URL after `/api/v1`.
 */
export function explainUnsupported(failure: Failure, path: string): Failure {
  const { code, message, field } = failure;
  // Only the messages of Nest and class-validator distinguish these from a missing object and an invalid value.
  if (code === 'invalid' && field !== undefined && /^property \S+ should not exist/.test(message))
    return { ...unsupported(`the field '${field}'`, ", or else check the field's name"), field };
  const [, method, received] = /^Cannot ([A-Z]+) (\/[^?]*)/.exec(message) ?? [];
  if (code !== 'not-found' || received === undefined) return failure;
  const route = `/api/v1${path.replace(/\?.*/s, '')}`;
  if (route.split('/').slice(1).some(isLostInUrl)) {
    const problem = "a name in the request is empty, '.' or '..'";
    return { code, message: `${problem}; this request changed nothing; check the name` };
  }
  if (received === route) return unsupported(`the route ${method} ${route}`);
  return {
    code,
    reason: 'not-a-center',
    message: `the server received the path ${received} instead of ${route}; this request changed nothing; check the URL of the config center, and any proxy`,
  };
}

function isLostInUrl(segment: string): boolean {
  return ['', '.', '..'].includes(segment);
}

/** Its code is never `not-found`, which callers take for a missing object. */
function unsupported(what: string, alternative = ''): Failure {
  const message = `the config center does not know ${what}; this request changed nothing; ${upgradeAdvice}${alternative}`;
  return { code: 'invalid', reason: 'unsupported', message };
}
