import { describe, expect, it } from 'vitest';
import { parseAuthToken } from './token-signing.js';

describe('--auth-token', () => {
  it('is simple, or jwt with its keys', () => {
    expect(parseAuthToken('simple')).toBeUndefined();
    expect(parseAuthToken('jwt,sign-method=RS256,pub-key=a.pub,priv-key=a.key,ttl=10m')).toEqual({
      method: 'RS256',
      publicKey: 'a.pub',
      privateKey: 'a.key',
      ttlMs: 600_000,
    });
    expect(parseAuthToken('jwt, priv-key=a=b, sign-method=HS512')).toEqual({
      method: 'HS512',
      publicKey: undefined,
      privateKey: 'a=b',
      ttlMs: 300_000,
    });
  });

  it.each([
    ['', 'unknown token type'],
    ['simple,ttl=1m', 'unknown token type'],
    ['jwt', 'sign-method must be one of RS256'],
    ['jwt,sign-method=none,priv-key=a', 'sign-method must be one of RS256'],
    ['jwt,sign-method=RS256', 'pub-key or priv-key is required'],
    ['jwt,sign-method=HS256,pub-key=a', 'HS256 needs priv-key'],
    ['jwt,sign-method=ES256,priv-key=a,ttl=soon', "'soon' is not a duration"],
    ['jwt,sign-method=ES256,private-key=a', "'private-key' is not one of sign-method"],
  ])('%j is refused', (text, mistake) => {
    expect(parseAuthToken(text)).toContain(mistake);
  });
});
