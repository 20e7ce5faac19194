import { afterEach, describe, expect, it, vi } from 'vitest';
import { credentialsOf } from './credentials.js';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

describe('the credentials of a client', () => {
  it('are in CONCLAVE_TOKEN when the program gives none, with the user before the first colon', () => {
    expect(credentialsOf(undefined)).toBeUndefined();
    vi.stubEnv('CONCLAVE_TOKEN', '');
    expect(credentialsOf(undefined)).toBeUndefined();
    vi.stubEnv('CONCLAVE_TOKEN', 'shop@prod/k3:se:cret');
    expect(credentialsOf(undefined)).toEqual({ username: 'shop@prod/k3', password: 'se:cret' });
  });

  it('are those of the program when it gives some, or wants none', () => {
    vi.stubEnv('CONCLAVE_TOKEN', 'malformed');
    const own = { username: 'own', password: 'secret' };
    expect(credentialsOf(own)).toEqual(own);
    expect(credentialsOf('none')).toBeUndefined();
  });

  it.each(['shop:a b \n', 'shop:a b \r\n', '\uFEFFshop:a b \n\n'])(
    'ignore what a file adds to CONCLAVE_TOKEN=%j, and keep spaces',
    (token) => {
      vi.stubEnv('CONCLAVE_TOKEN', token);
      expect(credentialsOf(undefined)).toEqual({ username: 'shop', password: 'a b ' });
    },
  );

  it.each([
    ['secret', 'colon'],
    [':secret', 'user'],
    ['secret:', 'password'],
  ])('CONCLAVE_TOKEN=%s is refused with the remedy, and without the secret', (token, missing) => {
    vi.stubEnv('CONCLAVE_TOKEN', token);
    const refused = (): unknown => credentialsOf(undefined);
    expect(refused).toThrow(`CONCLAVE_TOKEN: must be <user>:<password>, and has no ${missing}`);
    expect(refused).not.toThrow('secret');
  });

  it('are none where there is no process', () => {
    vi.stubGlobal('process', undefined);
    expect(credentialsOf(undefined)).toBeUndefined();
  });
});
