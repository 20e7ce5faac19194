import { parseDuration } from '@conclave/config-model';

/** The algorithms of signed tokens that etcd knows, too. */
export const signMethods = [
  ...['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'],
  ...['ES256', 'ES384', 'ES512', 'HS256', 'HS384', 'HS512', 'EdDSA'],
] as const;

/** How tokens are signed. Undefined paths were not given. */
export interface TokenSigning {
  readonly method: string;
  /** The key that verifies. For HMAC there is only `privateKey`. */
  readonly publicKey: string | undefined;
  readonly privateKey: string | undefined;
  readonly ttlMs: number;
}

const defaultTtlMs = 5 * 60_000;
const names = ['sign-method', 'pub-key', 'priv-key', 'ttl'];

/**
 * Parses the value of `--auth-token`: `simple`, or `jwt` with its settings, as in
 * `jwt,sign-method=RS256,pub-key=token.pub,priv-key=token.key,ttl=10m`. Returns undefined for `simple`, and a
 * sentence about the mistake when there is one.
 */
export function parseAuthToken(text: string): TokenSigning | undefined | string {
  const [kind, ...settings] = text.split(',').map((part) => part.trim());
  if (kind === 'simple' && settings.length === 0) return undefined;
  if (kind !== 'jwt') return 'unknown token type';
  const given = new Map<string, string>();
  for (const setting of settings) {
    const [name = '', ...value] = setting.split('=');
    if (!names.includes(name)) return `'${name}' is not one of ${names.join(', ')}`;
    given.set(name, value.join('='));
  }
  const method = given.get('sign-method') ?? '';
  if (!(signMethods as readonly string[]).includes(method))
    return `sign-method must be one of ${signMethods.join(', ')}`;
  const publicKey = given.get('pub-key');
  const privateKey = given.get('priv-key');
  if (publicKey === undefined && privateKey === undefined) return 'pub-key or priv-key is required';
  if (method.startsWith('HS') && privateKey === undefined)
    return `${method} needs priv-key, the shared secret`;
  const ttl = given.get('ttl');
  const ttlMs = ttl === undefined ? defaultTtlMs : parseDuration(ttl);
  if (ttlMs === undefined || ttlMs <= 0) return `'${ttl}' is not a duration, such as 10m`;
  return { method, publicKey, privateKey, ttlMs };
}
