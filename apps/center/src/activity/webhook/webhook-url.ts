import { isBlockedAddress } from '../../platform/outgoing/blocked-addresses.js';

/** Describes why a URL is not acceptable. It does not quote the URL, which may contain a token. */
export function urlProblem(text: string): string | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:')
    return 'url must be an http or https URL, such as https://ci.example.com/hooks/conclave';
  if (url.username !== '' || url.password !== '')
    return 'url must not contain a username or password; authenticate requests by their signature or an authorization header';
  if (isBlockedAddress(url.hostname))
    return "url must not be an unspecified, link-local or cloud metadata address; use the receiver's own address";
  return undefined;
}
