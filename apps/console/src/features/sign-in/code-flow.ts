import { type Session, signInPath } from '@conclave/center-api';
import { basePath } from '../../data/base-path.js';
import { center } from '../../data/center.js';

// Several clusters can share an origin under different path prefixes.
const secretKey = `conclave.sign-in.secret${basePath}`;
const returnKey = `conclave.sign-in.return${basePath}`;

export const redirectUri: string = location.origin + basePath + signInPath;

/** The URL to which the provider redirected this tab. */
let responseUrl: string | undefined;
let finishing: Promise<Session | undefined> | undefined;

function isAtRedirectUri(): boolean {
  return location.origin + location.pathname === redirectUri;
}

/** Resolves with the provider's page. A retry keeps the return page of the first attempt. */
export async function startSignIn(): Promise<string> {
  const { url, secret } = await center().sessions.startSignIn(redirectUri);
  sessionStorage.setItem(secretKey, secret);
  if (!isAtRedirectUri()) sessionStorage.setItem(returnKey, location.href);
  return url;
}

/** Removes the code from the history. This must run before the router renders, which rewrites query values. */
export function captureProviderResponse(): void {
  if (!isAtRedirectUri() || location.search === '') return;
  responseUrl = location.href;
  history.replaceState(history.state, '', redirectUri);
}

/** A code works once, so all calls share one request. Resolves with undefined if this tab awaits no sign-in. */
export function finishSignIn(): Promise<Session | undefined> {
  return (finishing ??= redeemCode());
}

async function redeemCode(): Promise<Session | undefined> {
  const secret = sessionStorage.getItem(secretKey);
  if (secret === null || responseUrl === undefined) return undefined;
  sessionStorage.removeItem(secretKey);
  return center().sessions.finishSignIn({ url: responseUrl, secret });
}

/** The page on which the sign-in started. It never comes from a link, so it cannot lead to another site. */
export function returnUrl(): string {
  return sessionStorage.getItem(returnKey) ?? `${basePath}/console/`;
}
